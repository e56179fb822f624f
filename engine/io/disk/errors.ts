import { getSystemErrorMessage, getSystemErrorName } from 'node:util';
import { DiskError, type DiskErrorCode } from '../../base/disk.ts';

/** Maps errno names to the engine's error codes. Unlisted errors become EOTHER. */
const codeOf: Readonly<Record<string, DiskErrorCode>> = {
  ENOSPC: 'ENOSPC',
  EDQUOT: 'ENOSPC',
  EIO: 'EIO',
  // Linux reports a medium error to a direct read as ENODATA, and a failed integrity check as EILSEQ or EBADMSG.
  ENODATA: 'EIO',
  EILSEQ: 'EIO',
  EBADMSG: 'EIO',
  EUCLEAN: 'EIO',
  EREMOTEIO: 'EIO',
  ENXIO: 'EIO',
  ENODEV: 'EIO',
  ESTALE: 'EIO',
  ENOENT: 'ENOENT',
  EEXIST: 'EEXIST',
  ENOTEMPTY: 'EEXIST',
  EACCES: 'EACCES',
  EPERM: 'EACCES',
  EMFILE: 'EMFILE',
  ENFILE: 'EMFILE',
  EFBIG: 'EFBIG',
  ENOTDIR: 'ENOTDIR',
  EISDIR: 'EISDIR',
  EROFS: 'EROFS',
};

/** Turns an error from node:fs into a DiskError; a DiskError is returned as it is. */
export function toDiskError(error: unknown, operation: string, path: string): DiskError {
  if (error instanceof DiskError) return error;
  const code = errnoOf(error);
  return new DiskError(
    codeOf[code] ?? codeOf[unnamedErrnoOf(error)] ?? 'EOTHER',
    operation,
    path,
    error instanceof Error ? error.message : String(error),
  );
}

/** Node has no name for these numbers of Linux. File systems report their own corruption with them. */
function unnamedErrnoOf(error: unknown): string {
  if (process.platform !== 'linux' || typeof error !== 'object' || error === null || !('errno' in error)) return '';
  return error.errno === -74 ? 'EBADMSG' : error.errno === -117 ? 'EUCLEAN' : '';
}

/** The errno name that Node puts on its errors, or an empty string. */
export function errnoOf(error: unknown): string {
  if (typeof error !== 'object' || error === null || !('code' in error)) return '';
  return typeof error.code === 'string' ? error.code : '';
}

/** The error that Node would throw for the negative number that a system call returned. */
export function systemError(errno: number, operation: string): Error {
  const code = getSystemErrorName(errno);
  return Object.assign(new Error(`${code}: ${getSystemErrorMessage(errno)}, ${operation}`), { code });
}
