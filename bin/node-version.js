/**
 * Exits with a short message if Node is too old. Every entry point loads this file first, so it uses only syntax and
 * imports that old releases support.
 */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { nodeComplaint } from './node-complaint.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const complaint = nodeComplaint(JSON.parse(readFileSync(`${root}package.json`, 'utf8')).engines.node);

if (complaint !== undefined) {
  process.stderr.write(`millrace: ${complaint}: install a newer one${ownNode()}\n`);
  process.exit(1);
}

/** A checkout has a Node of its own after `npm ci`, and the scripts in bin/ use it. */
function ownNode() {
  if (!existsSync(`${root}package-lock.json`)) return '';
  const isInstalled = existsSync(`${root}node_modules/.bin/node`);
  return `, or run ${isInstalled ? '' : '`npm ci` and then '}\`bin/millrace\` in ${root}, which has its own`;
}
