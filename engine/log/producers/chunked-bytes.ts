const chunkBits = 15;
const chunkBytes = 1 << chunkBits;
const inChunk = chunkBytes - 1;

/**
 * Bytes in chunks of 32 KB, so that growing them neither copies them all nor leaves a large buffer to the garbage
 * collector. Numbers must be aligned to their size. The chunks are plain data, and can be sent to another thread.
 */
export type ChunkedBytes = readonly DataView[];

export const noBytes: ChunkedBytes = [];

export function lengthOf(chunks: ChunkedBytes): number {
  return chunks.length === 0 ? 0 : (chunks.length - 1) * chunkBytes + chunks[chunks.length - 1].byteLength;
}

export function intAt(chunks: ChunkedBytes, at: number): number {
  return chunks[at >> chunkBits].getInt32(at & inChunk, true);
}

export function setIntAt(chunks: ChunkedBytes, at: number, value: number): void {
  chunks[at >> chunkBits].setInt32(at & inChunk, value, true);
}

export function floatAt(chunks: ChunkedBytes, at: number): number {
  return chunks[at >> chunkBits].getFloat64(at & inChunk, true);
}

export function setFloatAt(chunks: ChunkedBytes, at: number, value: number): void {
  chunks[at >> chunkBits].setFloat64(at & inChunk, value, true);
}

export function copyBytes(from: ChunkedBytes, fromAt: number, to: ChunkedBytes, toAt: number, length: number): void {
  for (let at = 0; at < length; at += 4) setIntAt(to, toAt + at, intAt(from, fromAt + at));
}

export function cloned(chunks: ChunkedBytes): ChunkedBytes {
  return chunks.map(({ buffer }) => new DataView(buffer.slice(0)));
}

/**
 * Resizes to `sizeBytes`, keeping the first `keptBytes` and zeroing the rest. The caller must not use `chunks` again.
 */
export function resized(chunks: ChunkedBytes, keptBytes: number, sizeBytes: number): ChunkedBytes {
  if (sizeBytes === 0) return noBytes;
  const result = new Array<DataView>(Math.ceil(sizeBytes / chunkBytes));
  for (let index = 0; index < result.length; index++) {
    const length = Math.min(chunkBytes, sizeBytes - index * chunkBytes);
    const kept = Math.max(0, Math.min(length, keptBytes - index * chunkBytes));
    const isReused = index < chunks.length && chunks[index].byteLength === length;
    const chunk = isReused ? chunks[index] : new DataView(new ArrayBuffer(length));
    if (isReused) new Uint8Array(chunk.buffer).fill(0, kept);
    else if (kept > 0) new Uint8Array(chunk.buffer).set(new Uint8Array(chunks[index].buffer, 0, kept));
    result[index] = chunk;
  }
  return result;
}
