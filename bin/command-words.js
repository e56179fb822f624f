import { statSync } from 'node:fs';

/** First words of `millrace` that are commands (cli/millrace/main.ts). `start` begins the command line of a node. */
export const commandWords = new Set([
  'apply',
  'backup',
  'balance',
  'bench',
  'certificate',
  'cluster',
  'completion',
  'config',
  'consume',
  'dashboards',
  'debug',
  'dlq',
  'doctor',
  'export',
  'gateway',
  'group',
  'help',
  'mirror',
  'node',
  'produce',
  'remote',
  'scrub',
  'status',
  'stop',
  'top',
  'topic',
  '-h',
  '--help',
  '-V',
  '--version',
  '-s',
  '--server',
  '--wait',
  '--format',
  '--command-config',
]);

/**
 * Whether a command line that begins with this word is for cli/millrace/main.ts: also `--server=HOST:PORT`.
 *
 * @param {string} first
 */
export function isCommand(first) {
  return commandWords.has(first.startsWith('--') ? first.replace(/=.*/s, '') : first);
}

/**
 * The words for cli/millrace/main.ts; null if they are the command line of a node (engine/coordinator/command-line.ts).
 *
 * @param {readonly string[]} words what follows `millrace`
 */
export function commandOf(words) {
  const [first = ''] = words;
  if (isCommand(first)) return words;
  if (words.includes('--help') || words.includes('-h')) return ['start', '--help'];
  // The nodes of tests are started by a command, which serves their faults.
  if (words.includes('--faults')) return first === 'start' ? words : ['start', ...words];
  // A word that can be no file is a mistyped command, and cli/millrace/main.ts says so.
  return first === '' || first === 'start' || first.startsWith('-') || isFile(first) ? null : words;
}

/**
 * Whether a node may be meant to read this file, there or not: `server.properties`, `config/node`.
 *
 * @param {string} word
 */
function isFile(word) {
  return /[./\\]/.test(word) || statSync(word, { throwIfNoEntry: false })?.isDirectory() === false;
}
