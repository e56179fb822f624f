import { posix } from 'node:path';

/** The `StateDirectory` of the Debian package's unit. */
const stateDirectory = '/var/lib/millrace/';

/**
 * The unit makes other directories read-only, and nothing waits for its start to report that. Nor does it wait until
 * their disks are mounted, or stop the node before they are unmounted.
 */
export function unitNotes(logDirs: readonly string[]): string[] {
  const outside = [...new Set(logDirs)].filter((path) => !posix.join(path, '/').startsWith(stateDirectory));
  if (outside.length === 0) return [];
  const paths = outside.map((path) => JSON.stringify(path)).join(' ');
  return [
    `Note: the service needs RequiresMountsFor=${paths} under [Unit] and ReadWritePaths=${paths} under [Service], which \`systemctl edit millrace\` adds.`,
  ];
}
