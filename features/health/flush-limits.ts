/** What makes the flushes of a log directory limit the producers. `millrace status` and `millrace doctor` share this. */
import { isFlushReliable } from '#engine/io/disk/file-system-flush.ts';
import type { Diagnostic } from '../common/diagnostic.ts';
import { printable } from '../common/text/printable.ts';

export interface FlushFacts {
  /** How long a flush takes if most are slow, otherwise 0. */
  readonly slowFlushMs: number;
  /** The magic number that `statfs` reports. */
  readonly fileSystem: number;
  /** The release of Linux; empty on other systems, or if the file system does not matter. */
  readonly kernel: string;
  readonly logCount: number;
}

const [ext4, btrfs] = [0xef53, 0x9123683e];
/** With fewer logs, one flush for each costs little. */
const manyLogs = 500;

/** A limit on throughput endangers no record, so these warnings change no exit code. */
export function flushWarnings(
  subject: string,
  { slowFlushMs, fileSystem, kernel, logCount }: FlushFacts,
): Diagnostic[] {
  const found: Diagnostic[] = [];
  const warn = (what: string, advice: string) => found.push({ what, advice, isAdvanceNotice: true });
  const orCache = 'or set millrace.write.caching=true on the topics that may lose records in a power failure.';
  if (slowFlushMs > 0)
    warn(`Flushes in ${subject} take ${slowFlushMs} ms, which limits the producers.`, `Use a faster disk, ${orCache}`);
  if (kernel === '') return found;
  if (fileSystem === btrfs) {
    const what = `Flushes in ${subject} are expensive, because Btrfs writes about 200 kB and flushes the disk four times for each.`;
    warn(what, `Use XFS or ext4, ${orCache}`);
  }
  if (logCount >= manyLogs && !isFlushReliable(kernel, fileSystem)) {
    const isKernel = !isFlushReliable(kernel, ext4);
    const cause = isKernel ? `Linux ${printable(kernel)}` : 'its file system';
    const what = `Each of the ${logCount.toLocaleString('en')} logs in ${subject} is flushed by itself, because ${cause} cannot flush them together safely.`;
    warn(what, isKernel ? 'Use Linux 5.17 or later, with XFS or ext4.' : 'Use XFS or ext4.');
  }
  return found;
}
