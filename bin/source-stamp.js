import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';

/** Each bundle's source folders, and the file in dist/ that holds the stamp of the sources it was built from. */
export const bundles = {
  broker: {
    folders: ['bin', 'client', 'engine', 'features', 'native-bindings', 'workers'],
    stamp: 'dist/stamp',
  },
  commands: {
    folders: ['bench/harness', 'bin', 'cli', 'client', 'engine', 'features', 'native-bindings'],
    stamp: 'dist/cli/stamp',
  },
};

/**
 * Whether dist/ has this bundle, made from the present sources. An installed package has only dist/, without sources.
 *
 * @param {string} root
 * @param {keyof typeof bundles} name
 */
export function isBundled(root, name) {
  const path = `${root}/${bundles[name].stamp}`;
  if (!existsSync(`${root}/engine`)) return true;
  if (!existsSync(path)) return false;
  const [times, contents] = readFileSync(path, 'utf8').split('\n');
  const timesNow = timesStamp(root, name);
  if (times === timesNow) return true;
  // Copying a checkout changes the modification times, but not the contents.
  if (contents !== contentsStamp(root, name)) return false;
  renew(path, `${timesNow}\n${contents}`);
  return true;
}

/**
 * Two digests, one per line: the first covers the sources' names, sizes and modification times, and the second their
 * contents. Type declarations are skipped.
 *
 * @param {string} root
 * @param {keyof typeof bundles} name
 */
export function sourceStamp(root, name) {
  return `${timesStamp(root, name)}\n${contentsStamp(root, name)}`;
}

/**
 * Runs at every startup (a few milliseconds), so it reads no file contents.
 *
 * @param {string} root
 * @param {keyof typeof bundles} name
 */
function timesStamp(root, name) {
  return digest(root, name, (path) => {
    const { size, mtimeMs } = statSync(path);
    return `${size} ${mtimeMs}`;
  });
}

/**
 * @param {string} root
 * @param {keyof typeof bundles} name
 */
function contentsStamp(root, name) {
  return digest(root, name, (path) => createHash('sha1').update(readFileSync(path)).digest('hex'));
}

/**
 * @param {string} root
 * @param {keyof typeof bundles} name
 * @param {(path: string) => string} factsOf
 */
function digest(root, name, factsOf) {
  /** @type {string[]} */
  const paths = [];
  for (const folder of bundles[name].folders) listFolder(root, folder, paths);
  const lines = paths.map((path) => `${path} ${factsOf(`${root}/${path}`)}`);
  return createHash('sha1').update(lines.join('\n')).digest('hex');
}

/**
 * @param {string} root
 * @param {string} folder
 * @param {string[]} paths
 */
function listFolder(root, folder, paths) {
  const entries = readdirSync(`${root}/${folder}`, { withFileTypes: true });
  for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) listFolder(root, path, paths);
    else if (/\.[jt]s$/.test(path) && !path.endsWith('.d.ts')) paths.push(path);
  }
}

/**
 * Updates the stamp, so that the next startup only has to compare modification times.
 *
 * @param {string} path
 * @param {string} stamp
 */
function renew(path, stamp) {
  const partial = `${path}.${process.pid}`;
  try {
    writeFileSync(partial, stamp);
    renameSync(partial, path);
  } catch {
    // A checkout that cannot be written to compares contents at each start.
  }
}
