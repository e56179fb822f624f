import { statSync } from 'node:fs';

/** The subcommands of `millrace` (cli/millrace/main.ts). `start` introduces a node's command line. */
export const commandWords = new Set([
  'app',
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
  'init',
  'mirror',
  'node',
  'password',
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
 * Whether cli/millrace/main.ts handles a command line with this first argument, such as `--server=HOST:PORT`.
 *
 * @param {string} first
 */
export function isCommand(first) {
  return commandWords.has(first.startsWith('--') ? first.replace(/=.*/s, '') : first);
}

/**
 * The arguments for cli/millrace/main.ts, or null for a node's command line (engine/coordinator/command-line.ts).
 *
 * @param {readonly string[]} words the arguments after `millrace`
 */
export function commandOf(words) {
  const [first = ''] = words;
  if (isCommand(first)) return words;
  if (words.includes('--help') || words.includes('-h')) return ['start', '--help'];
  // Test nodes are started through a command, which serves their fault injection.
  if (words.includes('--faults')) return first === 'start' ? words : ['start', ...words];
  // An argument that cannot be a file is a mistyped command, which cli/millrace/main.ts reports.
  return first === '' || first === 'start' || first.startsWith('-') || isFile(first) ? null : words;
}

/**
 * Whether the argument looks like a config file, even a missing one: `server.properties`, `config/node`.
 *
 * @param {string} word
 */
function isFile(word) {
  return /[./\\]/.test(word) || statSync(word, { throwIfNoEntry: false })?.isDirectory() === false;
}
