import { existsSync, readdirSync, statSync } from 'node:fs';

/**
 * For a start from the sources: generates the protocol's codecs, which are not in git, if there are none, or if `git
 * pull` has brought other schemas. Ends the process with one sentence if there are none then.
 *
 * @param {string} root
 */
export function needCodecs(root) {
  const codecs = `${root}/engine/protocol/generated`;
  const generator = `${root}/tools/generate`;
  const isThere = () => existsSync(`${codecs}/loaders.js`);
  // The generator gives the folder the time at which it ran.
  const madeMs = isThere() ? statSync(codecs).mtimeMs : 0;
  if (existsSync(generator) && Math.max(newest(generator), newest(`${root}/engine/protocol/schemas`)) > madeMs) {
    // Other starts need not load this module. Standard output belongs to the command.
    const { spawnSync } = process.getBuiltinModule('node:child_process');
    spawnSync(process.execPath, [`${generator}/main.ts`], { stdio: ['ignore', 2, 2] });
  }
  if (isThere()) return;
  process.stderr.write('millrace: this checkout has no codecs yet (engine/protocol/generated): run `npm ci` first\n');
  process.exit(1);
}

/**
 * When the youngest file below a folder was written.
 *
 * @param {string} folder
 */
function newest(folder) {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return Math.max(...names.map((name) => statSync(`${folder}/${name}`).mtimeMs));
}
