import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** The folder with bin/, config/ and package.json: two above this file, and two above the bundle in dist/cli/. */
export const installation = join(import.meta.dirname, '../..');

/**
 * The folder below which logs/ and data/ are made by default. An installation that brings its own list of contents is in
 * a folder of the system or in a cache (tools/release/installation.ts), so the working directory is taken then.
 */
export function workFolder(): string {
  return existsSync(join(installation, 'sbom.cdx.json')) ? process.cwd() : installation;
}
