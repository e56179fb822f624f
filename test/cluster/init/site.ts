/**
 * Hosts with their own network, processes, /etc and /var/lib, as the Debian package leaves them, and an administrator's
 * machine. Small scripts stand in for ssh, scp and systemd, so that the manual's commands run as they are printed.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { PrivateNetwork, switchNumber } from '../../engine/controller/private-network.ts';
import { StartedProgram } from '../../packaging/shipped/started-program.ts';
import { PseudoTerminal } from '../../support/nodes/pseudo-terminal.ts';
import { type CommandResult, runCommand } from '../../support/nodes/run-command.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const root = join(import.meta.dirname, '../../..');
const unit = readFileSync(join(root, 'tools/release/debian/millrace.service'), 'utf8');
export const serviceUser = 54_321;
const desk = 'desk';

// Each machine and network namespace has a process that is killed when this one exits.
process.setMaxListeners(30);

const standIns = {
  ssh: `host=\${1#root@}; shift
exec nsenter --target "$(cat "$SITE/$host.pid")" --net --mount --pid --uts --wd=/ sh -c "$*"`,
  // Like scp, this writes into an existing file, which keeps its owner. It keeps the mode too, which is the worst case.
  scp: `[ "$1" != -p ] || shift
for target; do :; done
while [ $# -gt 1 ]; do ssh "\${target%%:*}" "cat >\${target#*:}$(basename "$1")" <"$1"; shift; done`,
  // The capability lets the service read a checkout in any home directory. As under systemd, no terminal can end it.
  systemctl: `if [ "$*" = 'stop millrace' ] || [ "$*" = 'disable --now millrace' ]; then
  kill "$(cat /etc/service.pid)"
  while grep -qs . "/proc/$(cat /etc/service.pid)/cmdline"; do sleep 0.1; done
  exit
fi
[ "$*" = 'enable --now --no-block millrace' ] || [ "$*" = 'start millrace' ]
cd ${/^WorkingDirectory=(.*)$/m.exec(unit)![1]}
setsid setpriv --reuid ${serviceUser} --regid ${serviceUser} --clear-groups --inh-caps +dac_read_search --ambient-caps +dac_read_search \\
  ${/^ExecStart=\/usr\/bin\/(.*)$/m.exec(unit)![1]} >>"$SITE/$(hostname).log" 2>&1 </dev/null &
echo $! >/etc/service.pid`,
};

/** The code block of a page that has this tag after its language. */
export function block(page: string, tag: string): string {
  const text = readFileSync(join(root, 'docs', page), 'utf8');
  const found = new RegExp(`\`\`\`\\w+ ${tag}\\n([\\s\\S]*?)\`\`\``).exec(text)?.[1];
  assert.ok(found !== undefined, `${page} has a block ${tag}`);
  return found;
}

export class Site {
  /** The administrator's working directory. */
  readonly home = makeTempDir();
  private readonly files = makeTempDir();
  private readonly machines = new Map<string, StartedProgram>();
  private readonly t: TestContext;
  private readonly network: PrivateNetwork;
  private readonly numbers: readonly number[];
  private readonly env: Record<string, string>;

  private constructor(t: TestContext, network: PrivateNetwork, numbers: readonly number[], path: readonly string[]) {
    this.t = t;
    this.network = network;
    this.numbers = numbers;
    const bin = join(this.files, 'bin');
    mkdirSync(bin);
    for (const [name, text] of Object.entries(standIns)) {
      writeFileSync(join(bin, name), `#!/bin/sh -e\n${text}\n`, { mode: 0o755 });
    }
    symlinkSync(join(root, 'node_modules'), join(this.home, 'node_modules'));
    this.env = { SITE: this.files, PATH: [bin, ...path, join(root, 'bin'), process.env.PATH].join(':') };
  }

  /** @param path directories whose commands take precedence over ours. */
  static async make(t: TestContext, hostCount: number, path: readonly string[] = []): Promise<Site> {
    const numbers = Array.from({ length: hostCount }, (_, at) => at + 1);
    const site = new Site(t, await PrivateNetwork.make(t, numbers), numbers, path);
    await site.boot(desk, switchNumber);
    for (const number of numbers) await site.newMachine(number);
    return site;
  }

  /** Replaces a host with a machine that has none of its processes and files. */
  async newMachine(number: number): Promise<void> {
    const name = `host${number}`;
    await this.machines.get(name)?.stop('SIGKILL');
    writeFileSync(join(this.files, `${name}.log`), '');
    await this.boot(name, number);
  }

  /** Gives a host its folder from `millrace init`, and starts its node. */
  async deploy(number: number): Promise<void> {
    await this.run(`scp -p cluster/host${number}/* root@host${number}:/etc/millrace/
      ssh root@host${number} millrace node bootstrap --systemd`);
  }

  /** Runs a script on the administrator's machine. */
  attempt(script: string): Promise<CommandResult> {
    return runCommand('nsenter', this.onDesk(script), { env: this.env });
  }

  /** The standard output of a script that must succeed. */
  async run(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(script);
    assert.equal(code, 0, `${script}\n${stdout}${stderr}\n${this.logTails()}`);
    return stdout;
  }

  /** The output of a script that must succeed on a terminal. */
  async runOnTerminal(script: string): Promise<string> {
    const words = this.onDesk(script).map((word) => `'${word.replaceAll("'", "'\\''")}'`);
    const terminal = new PseudoTerminal(`nsenter ${words.join(' ')}`, { env: this.env });
    assert.equal(await terminal.ended, 0, `${script}\n${terminal.output}\n${this.logTails()}`);
    return terminal.output;
  }

  /** The standard error of a script that must fail. */
  async fails(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(script);
    assert.notEqual(code, 0, `${script}\n${stdout}${stderr}`);
    return stderr;
  }

  /** Runs a script with the administrator's variables. */
  admin(script: string): Promise<string> {
    return this.run(`. cluster/admin/env.sh\n${script}`);
  }

  begin(script: string): StartedProgram {
    return new StartedProgram(this.t, 'nsenter', this.onDesk(script), { env: { ...process.env, ...this.env } });
  }

  async kill(number: number): Promise<void> {
    await this.run(`ssh root@host${number} 'kill -KILL $(cat /etc/service.pid)'`);
    // The process stays as a zombie with an empty command line, because nothing reaps it.
    const commandLine = `ssh root@host${number} 'cat /proc/$(cat /etc/service.pid)/cmdline'`;
    await until(async () => (await this.attempt(commandLine)).stdout === '', `node ${number} is dead`);
  }

  log(number: number): string {
    const path = join(this.files, `host${number}.log`);
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  async logs(number: number, expected: RegExp): Promise<void> {
    await until(() => expected.test(this.log(number)), `node ${number} logs ${expected}`).catch((error: Error) =>
      assert.fail(`${error.message}\n${this.logTails()}`),
    );
  }

  /** Waits until this many nodes are brokers, and `status --check` passes. */
  async passesChecks(brokerCount: number): Promise<void> {
    let printed = '';
    const passes = async (): Promise<boolean> => {
      const { code, stdout, stderr } = await this.attempt('. cluster/admin/env.sh; millrace status --check');
      printed = `${stdout}${stderr}`;
      if (code === 0 && stdout.match(/^ +\d +host\d:9092/gm)?.length === brokerCount) return true;
      // Each attempt takes CPU time from the nodes.
      return sleep(1000, false);
    };
    await until(passes, 'the checks pass').catch(() => assert.fail(`${printed}\n${this.logTails()}`));
  }

  private logTails(): string {
    return this.numbers.map((number) => `host${number}:\n${this.log(number).slice(-3000)}`).join('\n');
  }

  private onDesk(script: string): string[] {
    const pid = readFileSync(join(this.files, `${desk}.pid`), 'utf8').trim();
    return ['--target', pid, '--net', '--mount', 'sh', '-ec', `cd "$0"\n${script}`, this.home];
  }

  private async boot(name: string, number: number): Promise<void> {
    const disk = makeTempDir();
    const overlays = ['/etc', '/var/lib'].flatMap((path, at) => [
      `mkdir ${disk}/upper${at} ${disk}/work${at}`,
      `mount -t overlay -o lowerdir=${path},upperdir=${disk}/upper${at},workdir=${disk}/work${at} overlay ${path}`,
    ]);
    const names = this.numbers.map((each) => `${this.network.addressOf(each)} host${each}\n`);
    writeFileSync(join(disk, 'hosts'), `127.0.0.1 localhost\n${names.join('')}`);
    const script = [
      // Until /proc is mounted again, it shows the process ID outside the namespace.
      `read pid _ </proc/self/stat; echo $pid >${this.files}/${name}.pid`,
      ...(name === desk ? [] : ['mount -t proc proc /proc']),
      `hostname ${name}`,
      ...overlays,
      `mount --bind ${disk}/hosts /etc/hosts`,
      `mkdir -p /etc/millrace /var/lib/millrace ${disk}/config ${disk}/state`,
      `mount --bind ${disk}/config /etc/millrace`,
      `mount --bind ${disk}/state /var/lib/millrace`,
      `chown ${serviceUser}:${serviceUser} /var/lib/millrace`,
      `cp ${root}/tools/release/debian/server.properties /etc/millrace`,
      'echo up',
      'exec cat',
    ];
    // The administrator's machine sees the processes of the hosts, which its ssh enters.
    const own = ['unshare', '--mount', '--uts', ...(name === desk ? [] : ['--pid', '--fork', '--kill-child'])];
    const [program, ...words] = [...this.network.on(number), ...own, 'sh', '-ec', script.join('\n')];
    const machine = new StartedProgram(this.t, program, words, {});
    await machine.prints(/^up$/m);
    this.machines.set(name, machine);
  }
}
