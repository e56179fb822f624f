/**
 * Returns an error message if this Node release is too old, otherwise undefined. Uses only syntax that old releases can
 * parse.
 *
 * @param {string} engines as in package.json: the oldest release after `>=`
 */
export function nodeComplaint(engines) {
  const needed = engines.replace('>=', '');
  const found = process.versions.node;
  const [major, minor] = found.split('.').map(Number);
  const [neededMajor, neededMinor] = needed.split('.').map(Number);
  if (major > neededMajor || (major === neededMajor && minor >= neededMinor)) return undefined;
  return `Node ${needed} or newer is needed, and ${process.execPath} is Node ${found}`;
}
