import { open } from 'node:fs/promises';
import type { ByteStream } from '../base/object-store.ts';

const pieceBytes = 1 << 20;

/** Streams a file, up to `sizeBytes`. The file is opened on the first read, and Node's errors propagate. */
export async function* fileBody(path: string, sizeBytes = Number.POSITIVE_INFINITY): ByteStream {
  const file = await open(path, 'r');
  try {
    for (let at = 0; at < sizeBytes; ) {
      const piece = Buffer.allocUnsafeSlow(Math.min(pieceBytes, sizeBytes - at));
      const { bytesRead } = await file.read(piece, 0, piece.length, at);
      if (bytesRead === 0) return;
      at += bytesRead;
      yield piece.subarray(0, bytesRead);
    }
  } finally {
    await file.close();
  }
}
