import type { Bench } from 'tinybench';
import { builtChecksum, plainChecksum } from '#native/checksum.ts';

/** Measures CRC-32C on one small record and on a full batch. */
export function register(bench: Bench): void {
  const bytes = new Uint8Array(new SharedArrayBuffer(65_536)).map((_, at) => at * 31);
  for (const sizeBytes of [150, 65_536]) {
    const part = bytes.subarray(0, sizeBytes);
    if (builtChecksum !== null)
      bench.add(`crc32c, ${sizeBytes} bytes, records.c`, () => {
        builtChecksum!.crc32c(part);
      });
    bench.add(`crc32c, ${sizeBytes} bytes, plain`, () => {
      plainChecksum.crc32c(part);
    });
  }
}
