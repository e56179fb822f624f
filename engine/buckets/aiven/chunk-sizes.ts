// The manifest's encoding of compressed chunk sizes. This layout is compressed with zstd, then base64-encoded:
//
//     count (4) | smallest (4) | width (1) | each size but the last, less the smallest (width) | last size (4)
//
// With a single chunk, only the count and the last size are present.
import { compress, decompress } from './chunk-codec.ts';

/** The limit of Aiven's plugin. */
const maxEncodedBytes = 10 << 20;
/** Keeps the positions of one segment's chunks within 32 MiB. */
export const maxChunkCount = 1 << 22;

export function encodeChunkSizes(sizes: readonly number[]): string {
  const others = sizes.slice(0, -1);
  const smallest = others.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
  const spread = others.reduce((a, b) => Math.max(a, b - smallest), 0);
  const width = [0xff, 0xffff, 0xffffff, Number.POSITIVE_INFINITY].findIndex((max) => spread <= max) + 1;
  const bytes = Buffer.alloc(others.length === 0 ? 8 : 13 + others.length * width);
  bytes.writeInt32BE(sizes.length);
  if (others.length > 0) {
    bytes.writeInt32BE(smallest, 4);
    bytes[8] = width;
    for (const [index, size] of others.entries()) bytes.writeUIntBE(size - smallest, 9 + index * width, width);
  }
  bytes.writeInt32BE(sizes[sizes.length - 1], bytes.length - 4);
  return Buffer.from(compress(bytes)).toString('base64');
}

/** Throws a descriptive Error if the text is malformed. */
export function decodeChunkSizes(text: string): number[] {
  const bytes = Buffer.from(decompress(Buffer.from(text, 'base64'), maxEncodedBytes));
  const count = bytes.readInt32BE(0);
  const width = count > 1 ? bytes[8] : 1;
  const expectedBytes = count > 1 ? 13 + (count - 1) * width : 8;
  if (count < 1 || count > maxChunkCount || !(width >= 1 && width <= 4) || bytes.length !== expectedBytes) {
    throw new Error(`${bytes.length} bytes cannot encode the sizes of ${count} chunks`);
  }
  const sizes: number[] = [];
  for (let index = 0; index < count - 1; index++) {
    sizes.push(bytes.readInt32BE(4) + bytes.readUIntBE(9 + index * width, width));
  }
  sizes.push(bytes.readInt32BE(bytes.length - 4));
  return sizes;
}
