import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { quickDirectory } from '../../../../support/worlds/quick-directory.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

/**
 * Writes 16 KiB under a file size limit of 8 KiB (`ulimit -f`), both through the pool and synchronously, and prints the
 * outcome of each write.
 */
process.on('SIGXFSZ', () => {
  // The kernel sends this signal at the limit. Without a listener, it would kill the process.
});
for (const name of ['pooled', 'direct']) {
  const calls = new DiskCalls(realDisk(process.argv[2]!, name === 'direct' ? { policy: quickDirectory() } : {}));
  const file = calls.disk.file(name);
  await calls.write(file, 0, new Uint8Array(100));
  const outcome = await calls.write(file, 0, new Uint8Array(10_000), new Uint8Array(6384)).then(
    (written) => `wrote ${written}`,
    (error: { code: string }) => error.code,
  );
  console.log(name, outcome, calls.disk.isOnline());
}
