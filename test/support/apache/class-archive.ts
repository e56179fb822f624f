/**
 * An application class-data sharing archive of Apache Kafka's classes. It cuts startup CPU time by half for a tool and
 * by a third for a broker, and the tests start hundreds of them.
 */
import { spawnSync } from 'node:child_process';
import { renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the JVM flag for the archive, or no flags if there is no archive. */
export function archiveFlags(archive: string): string[] {
  const made = statSync(archive, { throwIfNoEntry: false });
  return made !== undefined && made.size > 0 ? [`-XX:SharedArchiveFile=${archive}`] : [];
}

export function isArchiveTried(archive: string): boolean {
  return statSync(archive, { throwIfNoEntry: false }) !== undefined;
}

/**
 * Runs a broker, clients and tools to archive the classes that they load. Until that succeeds, the archive is an empty file and Java runs
 * without it.
 */
export function makeArchive(archive: string, release: string): void {
  writeFileSync(archive, '');
  const partial = `${archive}.partial`;
  rmSync(partial, { force: true });
  const learner = join(import.meta.dirname, 'learn-classes.ts');
  const { status } = spawnSync(process.execPath, [learner, release, partial], { stdio: 'ignore' });
  if (status === 0 && isArchiveTried(partial)) renameSync(partial, archive);
}
