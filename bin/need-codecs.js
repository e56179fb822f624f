import { existsSync, readdirSync, statSync } from 'node:fs';

/**
 * Generates the protocol codecs, which are not in git, if they are missing or `git pull` changed the schemas. Needed
 * when running from the sources. Exits with a short message if they are still missing.
 *
 * @param {string} root
 */
export function needCodecs(root) {
  const codecs = `${root}/engine/protocol/generated`;
  const generator = `${root}/tools/generate`;
  const isThere = () => existsSync(`${codecs}/loaders.js`);
  // The generator updates the folder's modification time.
  const madeMs = isThere() ? statSync(codecs).mtimeMs : 0;
  if (existsSync(generator) && Math.max(newest(generator), newest(`${root}/engine/protocol/schemas`)) > madeMs) {
    // Loaded lazily to keep normal startup fast. Standard output is reserved for the command.
    const { spawnSync } = process.getBuiltinModule('node:child_process');
    spawnSync(process.execPath, [`${generator}/main.ts`], { stdio: ['ignore', 2, 2] });
  }
  if (isThere()) return;
  process.stderr.write('millrace: this checkout has no codecs yet (engine/protocol/generated): run `npm ci` first\n');
  process.exit(1);
}

/**
 * The latest modification time of any file under a folder.
 *
 * @param {string} folder
 */
function newest(folder) {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return Math.max(...names.map((name) => statSync(`${folder}/${name}`).mtimeMs));
}
