/** Runs a program in its own root and namespaces, like a container engine. Its mounts are removed when it exits. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { findProgram } from '../../support/nodes/find-program.ts';
import { noCloudCredentials } from '../../support/nodes/no-cloud-credentials.ts';
import { type CommandResult, runCommand } from '../../support/nodes/run-command.ts';
import { type Skippable, skipForWant } from '../../support/nodes/skip.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { type CleanupScope, StartedProgram } from './started-program.ts';

export interface SandboxOptions {
  readonly root: string;
  /** With `discarded`, changes to the root are visible only to the program. */
  readonly writes: 'refused' | 'discarded' | 'kept';
  /** UID:GID */
  readonly user: string;
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
  /** Writable host files and directories, keyed by their path in the sandbox. */
  readonly mounts?: Readonly<Record<string, string>>;
  /** Creates a network namespace with only loopback, and runs these shell commands in it. */
  readonly network?: readonly string[];
  readonly hostname?: string;
}

/** Whether sandboxes can be made here, and these programs are installed; skips the test if not. */
export function requireSandbox(t: Skippable, ...programs: string[]): boolean {
  const missing = ['unshare', 'nsenter', 'ip', ...programs].find((name) => findProgram(name) === null);
  if (missing !== undefined) return skipForWant(t, missing);
  const { status } = spawnSync('unshare', ['--mount', '--pid', '--net', '--uts', '--fork', 'true']);
  return status === 0 || skipForWant(t, 'the right to make namespaces, which root has,');
}

const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
const line = (...words: string[]): string => words.map(quoted).join(' ');

/** Arguments for `env` that set only these variables, plus those that disable cloud credentials. */
const withOnly = (env: SandboxOptions['env']): string[] => [
  '-i',
  ...Object.entries({ ...noCloudCredentials, ...env }).map((each) => each.join('=')),
];

function userFlags(user: string): string[] {
  const [uid, gid] = user.split(':');
  return [`--setuid=${uid}`, `--setgid=${gid}`];
}

function rootMount({ root, writes }: SandboxOptions): string {
  if (writes !== 'discarded') return line('mount', '--bind', root, root);
  const changes = makeTempDir('millrace-changes-');
  const [upper, work] = [join(changes, 'upper'), join(changes, 'work')];
  for (const folder of [upper, work]) mkdirSync(folder);
  return line('mount', '-t', 'overlay', '-o', `lowerdir=${root},upperdir=${upper},workdir=${work}`, 'overlay', root);
}

/** The command that creates a mount point for this path. Other sandboxes may do so at the same time. */
const creatorOf = (path: string): string => (statSync(path).isDirectory() ? 'mkdir -p' : 'touch');

function scriptOf(command: readonly string[], options: SandboxOptions): string {
  const { root, writes, user, env, cwd, mounts = {}, network, hostname } = options;
  const devices = ['/dev/null', '/dev/urandom'].map((path) => [path, path]);
  const enter = [findProgram('unshare')!, `--root=${root}`, `--wd=${cwd}`, ...userFlags(user)];
  return [
    // Reports this process's PID outside the namespace.
    'read pid _ </proc/self/stat; echo $pid >&3; exec 3>&-',
    ...(network === undefined ? [] : ['ip link set lo up', ...network]),
    ...(hostname === undefined ? [] : [line('hostname', hostname)]),
    rootMount(options),
    line('mount', '-t', 'proc', 'proc', join(root, 'proc')),
    ...[...devices, ...Object.entries(mounts)].flatMap(([inside, outside]) => [
      `${line('test', '-e', join(root, inside))} || ${creatorOf(outside)} ${line(join(root, inside))}`,
      line('mount', '--bind', outside, join(root, inside)),
    ]),
    ...(writes === 'refused' ? [line('mount', '-o', 'remount,bind,ro', root)] : []),
    `exec ${line('env', ...withOnly(env), ...enter, ...command)}`,
  ].join('\n');
}

export class Sandbox extends StartedProgram {
  private readonly options: SandboxOptions;
  private pid = '';

  /** The command runs as PID 1 in the sandbox. */
  constructor(t: CleanupScope, command: readonly string[], options: SandboxOptions) {
    const spaces = ['--mount', '--pid', '--uts', ...(options.network === undefined ? [] : ['--net'])];
    const parameters = [...spaces, '--fork', 'sh', '-ec', scriptOf(command, options)];
    super(t, 'unshare', parameters, { stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
    this.options = options;
    this.child.stdio[3]!.on('data', (chunk) => (this.pid += chunk));
  }

  /** Like `docker exec`. Waits for output from the main command, which shows that the sandbox is set up. */
  async exec(command: readonly string[], input?: string): Promise<CommandResult> {
    await this.until(() => this.pid !== '' && this.printed !== '', 'the sandbox is made');
    const spaces = ['--mount', '--pid', '--uts', '--net', '--root', '--wd', ...userFlags(this.options.user)];
    const enter = [findProgram('nsenter')!, `--target=${this.pid.trim()}`, ...spaces];
    return runCommand('env', [...withOnly(this.options.env), ...enter, ...command], { input });
  }

  /** Runs a shell script in the sandbox, asserts that it succeeds, and returns its standard output. */
  async sh(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.exec(['sh', '-ec', script]);
    assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
    return stdout;
  }
}
