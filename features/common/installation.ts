import { existsSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The folder with bin/, config/ and package.json. It is two levels above both this file and the bundle in dist/cli/.
 */
export const installation = join(import.meta.dirname, '../..');

/**
 * The default parent of logs/ and data/. A packaged installation, recognized by its SBOM, lives in a system folder or a
 * cache (tools/release/installation.ts), so it uses the working directory instead.
 */
export function workFolder(): string {
  return existsSync(join(installation, 'sbom.cdx.json')) ? process.cwd() : installation;
}
