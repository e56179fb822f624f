/** The shell's commands. Each returns its output lines, which include errors, as in Apache Kafka's shell. */
import { columns } from './columns.ts';
import { find, type GlobMatch } from './glob.ts';
import { type MetadataDirectory, type MetadataNode, sortedNames } from './metadata-node.ts';

/** State shared by the commands of a shell session. */
export interface ShellSession {
  readonly root: MetadataDirectory;
  /** The path components of the working directory. */
  directory: readonly string[];
  /** The lines that were typed, or null for a single command. */
  readonly history: readonly string[] | null;
  /** The terminal width in characters. */
  readonly width: number | null;
}

interface ShellCommand {
  readonly summary: string;
  /** The arguments as shown in the usage. */
  readonly words: string;
  readonly min: number;
  readonly max: number;
  /** Only useful in an interactive session. */
  readonly isForSession?: true;
  run(session: ShellSession, words: readonly string[]): Iterable<string>;
}

export const shellCommands: Readonly<Record<string, ShellCommand>> = {
  cat: {
    summary: 'Print the contents of files.',
    words: 'targets [targets ...]',
    min: 1,
    max: Number.POSITIVE_INFINITY,
    run: cat,
  },
  cd: {
    summary: 'Change the working directory.',
    words: '[target]',
    min: 0,
    max: 1,
    isForSession: true,
    run: changeDirectory,
  },
  exit: { summary: 'Leave the shell.', words: '', min: 0, max: 0, isForSession: true, run: () => [] },
  find: {
    summary: 'List directories recursively.',
    words: '[paths ...]',
    min: 0,
    max: Number.POSITIVE_INFINITY,
    run: findAll,
  },
  help: { summary: 'List the commands.', words: '', min: 0, max: 0, isForSession: true, run: help },
  history: {
    summary: 'Show the command history.',
    words: '[numEntriesToShow]',
    min: 0,
    max: 1,
    isForSession: true,
    run: history,
  },
  ls: { summary: 'List directories.', words: '[targets ...]', min: 0, max: Number.POSITIVE_INFINITY, run: list },
  man: { summary: 'Explain a command.', words: 'cmd', min: 1, max: 1, isForSession: true, run: manual },
  pwd: {
    summary: 'Print the working directory.',
    words: '',
    min: 0,
    max: 0,
    isForSession: true,
    run: ({ directory }) => [`/${directory.join('/')}`],
  },
  tree: {
    summary: 'Show directory trees with the contents of their files.',
    words: 'targets [targets ...]',
    min: 1,
    max: Number.POSITIVE_INFINITY,
    run: tree,
  },
};

/** Runs one command line, given as words. */
export function runShellCommand(session: ShellSession, line: readonly string[]): Iterable<string> {
  const [typed, ...words] = line;
  if (typed === undefined || line.every((word) => word === '')) return [];
  const names = Object.keys(shellCommands).filter(
    (name) => session.history !== null || shellCommands[name]!.isForSession !== true,
  );
  const command = names.includes(typed) ? shellCommands[typed]! : null;
  if (command === null) {
    const longer = names.filter((name) => name.startsWith(typed));
    if (longer.length === 1) return [`invalid choice: '${typed}': did you mean '${longer[0]}'?`];
    return [`invalid choice: '${typed}' (choose from ${names.map((name) => `'${name}'`).join(', ')})`];
  }
  if (words.includes('-h') || words.includes('--help')) return usage(typed);
  const option = words.find((word) => word.startsWith('-') && !/^-\d+$/.test(word)) ?? words[command.max];
  if (option !== undefined) return [`unrecognized arguments: '${option}'`];
  return words.length < command.min ? ['too few arguments'] : command.run(session, words);
}

/** Yields the nodes that match a path, or null if there are none. */
function* findMatches({ root, directory }: ShellSession, path: string): Generator<GlobMatch | null> {
  let isFound = false;
  for (const each of find(root, directory, path)) {
    isFound = true;
    yield each;
  }
  if (!isFound) yield null;
}

/** The non-empty paths, or the working directory by default. */
function paths(words: readonly string[]): readonly string[] {
  const given = words.filter((word) => word !== '');
  return given.length === 0 ? ['.'] : given;
}

function* cat(session: ShellSession, targets: readonly string[]): Generator<string> {
  for (const target of targets) {
    for (const each of findMatches(session, target)) {
      if (each === null) yield `cat: ${target}: No such file or directory.`;
      else if (each.node.isDirectory) yield `cat: ${target}: Is a directory`;
      else yield each.node.text;
    }
  }
}

function* changeDirectory(session: ShellSession, [target = '/']: readonly string[]): Generator<string> {
  for (const each of findMatches(session, target)) {
    if (each === null) yield `cd: ${target}: no such directory.`;
    else if (!each.node.isDirectory) yield `cd: ${target}: not a directory.`;
    else session.directory = each.path;
  }
}

function* findAll(session: ShellSession, words: readonly string[]): Generator<string> {
  for (const path of paths(words)) {
    for (const each of findMatches(session, path)) {
      if (each === null) yield `find: ${path}: no such file or directory.`;
      else yield* walkPaths(path, each.node);
    }
  }
}

function* walkPaths(path: string, node: MetadataNode): Generator<string> {
  yield path;
  if (!node.isDirectory) return;
  for (const name of sortedNames(node))
    yield* walkPaths(path === '/' ? `/${name}` : `${path}/${name}`, node.child(name)!);
}

function* list(session: ShellSession, words: readonly string[]): Generator<string> {
  const files: string[] = [];
  const directories: { readonly name: string; readonly node: MetadataDirectory }[] = [];
  for (const path of paths(words)) {
    for (const each of findMatches(session, path)) {
      const name = each?.path.at(-1) ?? '/';
      if (each === null) yield `ls: ${path}: no such file or directory.`;
      else if (each.node.isDirectory) directories.push({ name, node: each.node });
      else files.push(name);
    }
  }
  yield* columns(files, session.width);
  const isTitled = files.length > 0 || directories.length > 1;
  for (const [index, { name, node }] of directories.entries()) {
    const names = sortedNames(node);
    if (names.length === 0) continue;
    if (isTitled && (files.length > 0 || index > 0)) yield '';
    if (isTitled) yield `${name}:`;
    yield* columns(names, session.width);
  }
}

function* tree(session: ShellSession, targets: readonly string[]): Generator<string> {
  for (const target of targets) {
    for (const each of findMatches(session, target)) {
      if (each === null) yield `tree: ${target}: No such file or directory.`;
      else yield* branches(each.node, '');
    }
  }
}

function* branches(node: MetadataNode, indent: string): Generator<string> {
  if (!node.isDirectory) {
    yield `${indent}${node.text}`;
    return;
  }
  for (const name of sortedNames(node)) {
    yield `${indent}${name}:`;
    yield* branches(node.child(name)!, `${indent}  `);
  }
}

function* history(session: ShellSession, [count]: readonly string[]): Generator<string> {
  const typed = session.history ?? [];
  if (count !== undefined && !/^[+-]?\d+$/.test(count)) {
    yield `argument numEntriesToShow: could not convert '${count}' to Integer`;
    return;
  }
  const shown = Math.max(0, Math.min(typed.length, Number(count ?? typed.length)));
  for (let at = typed.length - shown; at < typed.length; at++) yield `${String(at).padStart(5)}  ${typed[at]}`;
}

function* manual(_session: ShellSession, [name = '']: readonly string[]): Generator<string> {
  const command = Object.hasOwn(shellCommands, name) ? shellCommands[name] : undefined;
  if (command === undefined) yield `man: unknown command ${name}. Type help to get a list of commands.`;
  else yield* [`${name}: ${command.summary}`, '', ...usage(name)];
}

function usage(name: string): string[] {
  return [`usage: ${name} ${shellCommands[name]!.words}`.trimEnd()];
}

function* help(): Generator<string> {
  yield 'The metadata is a tree of directories and files. Start with `ls /image`; `man ls` explains a command.';
  yield '';
  for (const [name, { summary }] of Object.entries(shellCommands)) yield `  ${name.padEnd(10)}${summary}`;
}
