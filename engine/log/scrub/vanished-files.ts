import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Starts the repair of files that have vanished from an open log. Reads do not notice that while a file is open. It
 * takes no lock, so that the log stays idle; a file that is being renamed at worst causes a needless verification.
 */
export function findVanishedFiles(state: LogState, done: () => void) {
  const written = state.segments.filter(({ sizeBytes }) => sizeBytes > 0);
  const withAborts = new Set(written.filter(({ indexState, isFlushed }) => indexState.mayHaveAborts && isFlushed));
  if (written.length === 0 || state.isClosed || state.maintenance.cleaning !== null) return done();
  state.disk.list(state.directory, (error, entries) => {
    if (error !== null && error.code !== 'ENOENT') {
      if (state.disk.isOnline()) state.environment.logger.warn({ err: error }, 'the files of a log cannot be listed');
      return done();
    }
    const names = new Set(error === null ? entries.map(({ name }) => name) : []);
    for (const segment of written) {
      const lacks = (suffix: string) => !segment.isGone && !names.has(offsetFileName(segment.baseOffset, suffix));
      if (lacks(fileSuffix.log)) state.suspect(segment.baseOffset);
      else if (withAborts.has(segment) && lacks(fileSuffix.transactionIndex)) state.suspect(-1);
    }
    return done();
  });
}
