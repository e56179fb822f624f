/**
 * Apache Kafka's classes as Java keeps them in memory (application class-data sharing): a tool starts in half the CPU
 * time, a broker in two thirds, and tests start hundreds of them.
 */
import { spawnSync } from 'node:child_process';
import { renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The flag that names the archive; none where there is none. */
export function archiveFlags(archive: string): string[] {
  const made = statSync(archive, { throwIfNoEntry: false });
  return made !== undefined && made.size > 0 ? [`-XX:SharedArchiveFile=${archive}`] : [];
}

export function isArchiveTried(archive: string): boolean {
  return statSync(archive, { throwIfNoEntry: false }) !== undefined;
}

/**
 * Has a broker write down which classes it loaded. Meanwhile, and where that fails, the archive is an empty file, and
 * Java goes on without.
 */
export function makeArchive(archive: string, release: string): void {
  writeFileSync(archive, '');
  const partial = `${archive}.partial`;
  rmSync(partial, { force: true });
  const learner = join(import.meta.dirname, 'learn-classes.ts');
  const { status } = spawnSync(process.execPath, [learner, release, partial], { stdio: 'ignore' });
  if (status === 0 && isArchiveTried(partial)) renameSync(partial, archive);
}
