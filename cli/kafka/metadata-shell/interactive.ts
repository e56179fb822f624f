import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import type { Streams } from '#features/common/streams.ts';
import { TextOutput } from '../../kit/text-output.ts';
import { find } from './glob.ts';
import { type MetadataDirectory, sortedNames } from './metadata-node.ts';
import { runShellCommand, type ShellSession, shellCommands } from './shell-commands.ts';

const prompt = '>> ';

/** Reads commands until `exit` or the end of the input. */
export async function runInteractive(root: MetadataDirectory, { stdin, stdout }: Streams): Promise<void> {
  const history: string[] = [];
  const terminal = stdout as Writable & { readonly isTTY?: boolean; readonly columns?: number };
  const isTerminal = terminal.isTTY === true && (stdin as Readable & { readonly isTTY?: boolean }).isTTY === true;
  const session: ShellSession = {
    root,
    directory: [],
    history,
    get width() {
      return isTerminal ? (terminal.columns ?? null) : null;
    },
  };
  const output = new TextOutput(stdout);
  output.text += '[ Kafka Metadata Shell ]\n';
  await output.flush();
  const lines = createInterface({
    input: stdin,
    output: stdout,
    terminal: isTerminal,
    prompt,
    completer: (line: string) => completions(session, line),
  });
  // Piped commands can still be pending after the input has closed.
  let hasEnded = false;
  lines.once('close', () => {
    hasEnded = true;
  });
  const ask = (): void => {
    if (hasEnded) stdout.write(prompt);
    else lines.prompt();
  };
  lines.on('SIGINT', () => {
    stdout.write('^C\n');
    // Clear the current line.
    lines.write(null, { ctrl: true, name: 'e' });
    lines.write(null, { ctrl: true, name: 'u' });
    lines.prompt();
  });
  ask();
  for await (const line of lines) {
    const words = splitLine(line);
    // As in a Unix shell, a line that starts with a space is kept out of the history.
    if (/^\S/.test(line) && line.trim() !== history.at(-1)) history.push(line.trim());
    if (words.length === 1 && words[0] === 'exit') break;
    for (const each of runShellCommand(session, words)) {
      output.text += `${each}\n`;
      if (output.isFull) await output.flush();
    }
    await output.flush();
    ask();
  }
  lines.close();
}

/** The `node:readline` completer: returns the completions of the line's last word, and that word. */
function completions({ root, directory }: ShellSession, line: string): [offers: string[], word: string] {
  const word = /\S*$/.exec(line)![0];
  if (word.length === line.trimStart().length) {
    return [Object.keys(shellCommands).filter((name) => name.startsWith(word)), word];
  }
  const before = word.slice(0, word.lastIndexOf('/') + 1);
  const begun = word.slice(before.length);
  const [place] = find(root, directory, before === '' ? '.' : before);
  if (place === undefined || !place.node.isDirectory) return [[], word];
  const { node } = place;
  const offers = sortedNames(node).filter((name) => name.startsWith(begun));
  return [offers.map((name) => `${before}${name}${node.child(name)?.isDirectory === true ? '/' : ''}`), word];
}

/** Splits a line into words. Quotes preserve spaces, and a backslash escapes the next character. */
function splitLine(line: string): string[] {
  const words: string[] = [];
  for (const [word] of line.matchAll(/(?:"[^"]*"?|'[^']*'?|\\.|[^\s"'\\]|\\$)+/g)) {
    words.push(
      word.replace(/"([^"]*)"?|'([^']*)'?|\\(.)/g, (_all, double, single, escaped) => double ?? single ?? escaped),
    );
  }
  return words;
}
