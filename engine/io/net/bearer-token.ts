import { hash, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';

/** Rejects if the file cannot be read, or has no token. */
export async function readToken(file: string): Promise<string> {
  const token = (await readFile(file, 'utf8')).trim();
  if (token === '') throw new Error(`${file} has no token`);
  return token;
}

/** Whether an Authorization header has the token that the file has now. Rejects as `readToken` does. */
export async function hasToken(authorization: string | undefined, file: string): Promise<boolean> {
  const given = /^Bearer +(.+)$/i.exec(authorization ?? '')?.[1];
  if (given === undefined) return false;
  // Digests have one length, so the time of the comparison does not reveal that of the token.
  return timingSafeEqual(hash('sha256', given, 'buffer'), hash('sha256', await readToken(file), 'buffer'));
}
