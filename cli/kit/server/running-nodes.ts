/** Finds running node processes, and selects them by ID or role. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { constants } from 'node:os';
import { basename, resolve } from 'node:path';
import { isCommand } from '#bin/command-words.js';
import { builtInProperties } from '#engine/metadata/config/broker-config.ts';
import { CommandError } from '#features/common/command-error.ts';
import { isPortable } from '#native/portable.ts';

export interface ProcessLine {
  readonly pid: number;
  readonly words: readonly string[];
  /** Undefined if the operating system does not report it. */
  readonly directory: string | undefined;
}

export interface RunningNode {
  readonly pid: number;
  /** The properties file on its command line. */
  readonly file: string | undefined;
  /** The node's settings: its file and the overrides on its command line. */
  readonly properties: ReadonlyMap<string, string>;
}

export interface NodeFilter {
  readonly nodeId: string | undefined;
  readonly role: string | undefined;
}

/** Lists the visible processes of all users. */
export function listProcesses(): ProcessLine[] {
  if (isPortable) return listByPs();
  const lines: ProcessLine[] = [];
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name)) continue;
    try {
      const words = readFileSync(`/proc/${name}/cmdline`, 'utf8').split('\0').slice(0, -1);
      if (words.length > 1) lines.push({ pid: Number(name), words, directory: directoryOf(name) });
    } catch (error) {
      // The process has already exited.
      if (!['ENOENT', 'ESRCH', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }
  return lines;
}

function directoryOf(pid: string): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/cwd`);
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}

function listByPs(): ProcessLine[] {
  const text = execFileSync('ps', ['-axww', '-o', 'pid=,args='], { encoding: 'utf8', maxBuffer: 16 << 20 });
  return text.split('\n').flatMap((line) => {
    const match = /^\s*(\d+)\s+(.*)$/.exec(line);
    return match === null ? [] : [{ pid: Number(match[1]), words: match[2].split(' '), directory: undefined }];
  });
}

/**
 * Selects the Node processes that run `launcher` (an absolute path).
 *
 * @param read returns a properties file's entries, or none if it no longer exists.
 * @param follow resolves symbolic links, through which npm and our image start the launcher.
 */
export function nodesAmong(
  processes: readonly ProcessLine[],
  launcher: string,
  read: (path: string) => Map<string, string>,
  follow = realPath,
): RunningNode[] {
  const nodes: RunningNode[] = [];
  for (const { pid, words, directory } of processes) {
    const pathOf = (word: string) => (directory === undefined ? resolve(word) : resolve(directory, word));
    const at = words.findIndex((word, index) => index > 0 && launcherNames.includes(basename(word)));
    if (at < 0 || !/^node/.test(basename(words[0])) || follow(pathOf(words[at])) !== launcher) continue;
    if (isCommand(words[at + 1] ?? '')) continue;
    const name = fileOf(words.slice(at + 1));
    const file = name === undefined ? undefined : pathOf(name);
    const properties = file === undefined ? builtInProperties() : read(file);
    for (let index = at + 1; index < words.length; index++) {
      if (words[index] !== '--override') continue;
      const [key, ...value] = (words[index + 1] ?? '').split('=');
      properties.set(key.trim(), value.join('=').trim());
    }
    nodes.push({ pid, file, properties });
  }
  return nodes;
}

/** The launcher's own name, and that of links to it. */
const launcherNames = ['millrace.js', 'millrace'];

function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    // The file is missing or inaccessible, so use the unresolved path.
    return path;
  }
}

/** The properties file among the parameters of a node: see engine/coordinator/command-line.ts. */
function fileOf(parameters: readonly string[]): string | undefined {
  const takesValue = (word: string | undefined) => word === '--override' || word === '--port';
  const rest = parameters[0] === 'start' ? parameters.slice(1) : parameters;
  return rest.find((word, index) => !word.startsWith('-') && !takesValue(rest[index - 1]));
}

/** The selected nodes: all, those with the role, or the one with the id. The id takes precedence over the role. */
export function selectNodes(nodes: readonly RunningNode[], { nodeId, role }: NodeFilter): RunningNode[] {
  if (nodeId !== undefined) {
    return nodes.filter(
      ({ properties }) => (properties.get('node.id') ?? properties.get('broker.id'))?.trim() === nodeId,
    );
  }
  if (role === undefined) return [...nodes];
  return nodes.filter(({ properties }) => {
    const roles = (properties.get('process.roles') ?? '').split(',').map((each) => each.trim());
    return roles.includes(role);
  });
}

/** A signal as for `kill -s`: a number, or a name with or without SIG. Throws CommandError. */
export function readSignal(text: string): number {
  const name = text.toUpperCase().replace(/^(SIG)?/, 'SIG');
  const number = /^\d+$/.test(text) ? Number(text) : constants.signals[name as NodeJS.Signals];
  if (number === undefined || number > 64) throw new CommandError(`there is no signal ${text}`);
  return number;
}

/** Signals all nodes, and returns a message for each failure. */
export function signalNodes(
  nodes: readonly RunningNode[],
  signal: number,
  kill: (pid: number, signal: number) => void,
): string[] {
  return nodes.flatMap(({ pid }) => {
    try {
      kill(pid, signal);
      return [];
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // The process has already exited, which was the goal.
      if (code === 'ESRCH') return [];
      if (code !== 'EPERM') throw error;
      return [`process ${pid} belongs to another user and was not signalled`];
    }
  });
}
