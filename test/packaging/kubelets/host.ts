/** A host of the test's Kubernetes cluster: namespaces and cgroups in which programs run until the host is stopped. */
import assert from 'node:assert/strict';
import { existsSync, globSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { repositoryRoot } from '#tools/source-files.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { eventually } from '../../support/nodes/until.ts';
import { StartedProgram } from '../shipped/started-program.ts';

/** The folder with Kubernetes' programs. docs/internals/testing.md says how to fill it. */
export const programs = process.env.MILLRACE_KUBERNETES ?? join(repositoryRoot, '.cache/kubernetes');
export const path = [
  ...['bin', 'usr/bin', 'usr/sbin'].map((each) => join(programs, each)),
  process.env.PATH,
  '/usr/sbin',
].join(delimiter);

const cgroupRoot = '/sys/fs/cgroup';
const controllers = ['blkio', 'cpu', 'cpuacct', 'cpuset', 'devices', 'freezer', 'memory', 'pids', 'name=systemd'];
const mountOf = (controller: string): string => join(cgroupRoot, controller.replace('name=', ''));
const spaces = ['--net', '--mount', '--uts', '--ipc', '--cgroup'];
/** An update of three pods pauses twice, and a busy machine may need much longer. */
const commandTimeoutMs = 900_000;

/** This process's cgroups, or null unless each controller has a hierarchy of version 1 to itself. */
export function ownCgroups(): string[] | null {
  const rows = readFileSync('/proc/self/cgroup', 'utf8').split('\n');
  const own = new Map(rows.map((row) => row.split(':').slice(1) as [string, string]));
  return controllers.every((each) => own.has(each))
    ? controllers.map((each) => join(mountOf(each), own.get(each)!))
    : null;
}

/** A kubelet changes cgroups and kernel settings, so a host sees only its own of the former, and cannot write the latter. */
const isolation = `
mount -t sysfs -o ro sysfs /sys
mount -t tmpfs tmpfs ${cgroupRoot}
mount -t tmpfs tmpfs /run
${controllers.map((each) => `mount -m -t cgroup -o ${each.replace('name=', 'none,name=')} cgroup ${mountOf(each)}`).join('\n')}
for folder in /proc/sys /proc/sys/net; do mount --bind $folder $folder; done
mount -o remount,bind,ro /proc/sys
ip link set lo up
echo 1 >/proc/sys/net/ipv4/ip_forward`;

// Each program has a listener of `exit`.
process.setMaxListeners(100);

export class Host {
  readonly name: string;
  readonly folder: string;
  private readonly cgroups: readonly string[];
  private readonly env: Readonly<Record<string, string>>;
  private readonly started: StartedProgram[] = [];

  /** The host has a network of its own, without a route to any other. */
  constructor(folder: string, env: Readonly<Record<string, string>>) {
    this.name = basename(folder);
    this.folder = folder;
    this.env = { ...env, PATH: path };
    this.cgroups = ownCgroups()!.map((parent) => join(parent, `millrace-${process.pid}-${this.name}`));
    mkdirSync(folder);
  }

  /** Runs the script in the new namespaces, and in the host's folder. */
  async boot(script: string): Promise<void> {
    for (const group of this.cgroups) {
      mkdirSync(group);
      for (const file of ['cpuset.cpus', 'cpuset.mems'].filter((each) => existsSync(join(group, each))))
        writeFileSync(join(group, file), readFileSync(join(group, '..', file)));
    }
    // The shell stays, because the first process must collect the exit status of orphans.
    const init = `cd "$0"; hostname ${this.name}; ${isolation}\n${script}\necho booted; sleep infinity & wait`;
    const unshare = ['unshare', ...spaces, '--pid', '--mount-proc', '--kill-child'];
    await this.spawn([...unshare, 'sh', '-ec', init, this.folder]).prints(/^booted$/m);
  }

  /** The ID of a process in the host's namespaces. */
  get pid(): number {
    return this.started[0].child.pid!;
  }

  /** Returns the path of the file. JSON is valid YAML. */
  write(name: string, content: string | object): string {
    const file = join(this.folder, name);
    writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
    return file;
  }

  start(...command: readonly string[]): StartedProgram {
    return this.spawn(this.entering(command));
  }

  /** Starts a program whose output goes to a file in the host's folder. */
  startDaemon(program: string, flags: Readonly<Record<string, string | number | boolean>>): void {
    const words = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    this.start('sh', '-c', 'exec "$@" >"$0" 2>&1', join(this.folder, `${program}.log`), program, ...words);
  }

  /** Returns the standard output. Throws an error that `eventually` retries unless the command succeeds. */
  async run(...command: readonly string[]): Promise<string> {
    const options = { env: this.env, timeoutMs: commandTimeoutMs };
    const { code, stdout, stderr } = await runCommand('sh', this.inCgroups(this.entering(command)), options);
    if (code !== 0) throw new Error(`${command.join(' ')} ended with ${code}:\n${stdout}${stderr}`);
    return stdout;
  }

  /** The end of the first process ends all others, and removes their mounts and links. */
  async stop(): Promise<void> {
    await Promise.all(this.started.map((each) => each.stop('SIGKILL')));
    for (const group of this.cgroups) {
      const remove = (): boolean => {
        for (const file of globSync(`${group}/**/tasks`).sort((a, b) => b.length - a.length))
          rmdirSync(join(file, '..'));
        return true;
      };
      await eventually(remove, `${group} has no processes`);
    }
  }

  private spawn(command: readonly string[]): StartedProgram {
    const env = { ...process.env, ...this.env };
    // `stop` ends the program.
    const program = new StartedProgram({ after() {} }, 'sh', this.inCgroups(command), { env });
    this.started.push(program);
    return program;
  }

  private inCgroups(command: readonly string[]): string[] {
    const moves = this.cgroups.map((group) => `echo $$ >'${group}/cgroup.procs'`);
    return ['-ec', `${moves.join('; ')}; exec "$@"`, 'sh', ...command];
  }

  private entering(command: readonly string[]): string[] {
    assert.ok(this.started.length > 0, `${this.name} has booted`);
    const pids = `--pid=/proc/${this.pid}/ns/pid_for_children`;
    return ['nsenter', `--target=${this.pid}`, ...spaces, pids, `--wdns=${repositoryRoot}`, ...command];
  }
}
