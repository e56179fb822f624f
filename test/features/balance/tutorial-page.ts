/** Runs docs/getting-started/tutorial.md, with local directories and ports standing in for hosts. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isRunning, pidOf } from '../../support/nodes/daemon.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { hasPseudoTerminals, PseudoTerminal } from '../../support/nodes/pseudo-terminal.ts';
import { type CommandResult, runCommand } from '../../support/nodes/run-command.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const root = join(import.meta.dirname, '../../..');
const page = readFileSync(join(root, 'docs/getting-started/tutorial.md'), 'utf8');
const env = { PATH: `${join(root, 'bin')}:${dirname(process.execPath)}:${process.env.PATH}` };
/** These node IDs are unique to this test, so that stopping by ID cannot affect other tests. */
const firstNodeId = 74_101;
/** The hosts share one machine, which may be busy with other tests. */
const sharedMachine = [
  'millrace.metrics.listener=',
  'millrace.http.listeners=',
  'num.io.threads=1',
  'offsets.topic.num.partitions=4',
  'group.initial.rebalance.delay.ms=0',
  'replica.fetch.max.bytes=20000',
];

export interface PageHost {
  readonly id: number;
  readonly home: string;
  readonly data: string;
  readonly port: number;
  readonly controllerPort: number;
}

export interface PageBlock {
  /** The words after the block's language: `every`, or names of hosts. */
  readonly where: readonly string[];
  readonly text: string;
}

function blocksIn(text: string): PageBlock[] {
  return [...text.matchAll(/```sh (.+)\n([\s\S]*?)```/g)].map(([, where, text]) => ({ where: where.split(' '), text }));
}

export class TutorialRunner {
  readonly hosts: readonly PageHost[];
  /** The blocks that have not been run yet, in order. */
  readonly blocks = blocksIn(page);
  private readonly variables = this.blocks.shift()!.text;

  private constructor(hosts: readonly PageHost[]) {
    this.hosts = hosts;
  }

  static async open(): Promise<TutorialRunner> {
    const ports = await freePorts(8);
    const hosts = [0, 1, 2, 3].map((at) => {
      const home = makeTempDir('millrace-host-');
      const data = join(home, 'data');
      mkdirSync(data);
      return { id: firstNodeId + at, home, data, port: ports[2 * at], controllerPort: ports[2 * at + 1] };
    });
    return new TutorialRunner(hosts);
  }

  get bootstrap(): string {
    return this.hosts
      .slice(0, 3)
      .map(({ port }) => `127.0.0.1:${port}`)
      .join(',');
  }

  /** Runs the next blocks on their hosts, and returns their output. */
  async next(count = 1): Promise<string> {
    let printed = '';
    for (const { where, text } of this.blocks.splice(0, count)) {
      const hosts =
        where[0] === 'every' ? this.hosts.slice(0, 3) : where.map((name) => this.hosts[Number(name.at(-1)) - 1]);
      for (const host of hosts) printed += await this.typeOnTerminal(host, text);
    }
    return printed;
  }

  async type(host: PageHost, text: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(host, text);
    assert.equal(code, 0, `${text}\n${stdout}\n${stderr}`);
    return stdout;
  }

  attempt(host: PageHost, text: string): Promise<CommandResult> {
    return runCommand('/bin/sh', ['-ec', this.substituteHost(host, this.variables + text)], { cwd: host.home, env });
  }

  /** The terminal closes afterwards, which the nodes that the block has started must survive. */
  private async typeOnTerminal(host: PageHost, text: string): Promise<string> {
    if (!hasPseudoTerminals) return this.type(host, text);
    const terminal = new PseudoTerminal(this.substituteHost(host, this.variables + text), { cwd: host.home, env });
    assert.equal(await terminal.ended, 0, `${text}\n${terminal.output}`);
    return terminal.output;
  }

  private substituteHost({ id, data, port, controllerPort }: PageHost, text: string): string {
    const portOf = (host: Pick<PageHost, 'port' | 'controllerPort'>, usual: string): string =>
      `127.0.0.1:${usual === '9092' ? host.port : host.controllerPort}`;
    return text
      .replace('NODE=1', `NODE=${id}`)
      .replaceAll('/var/lib/millrace', data)
      .replaceAll('/mnt/backups', join(this.hosts[0].home, 'backups'))
      .replace(/host(\d):(909[23])/g, (_, number, usual) => portOf(this.hosts[number - 1], usual))
      .replace(/(?<=\/\/)(?:host\$NODE)?:(909[23])/g, (_, usual) => portOf({ port, controllerPort }, usual))
      .replace(/^process\.roles=.*$/m, (line) => [line, ...sharedMachine].join('\n'));
  }

  async kill({ home, id }: PageHost): Promise<void> {
    const pid = pidOf(home, id);
    if (pid === null) return;
    if (isRunning(pid)) process.kill(pid, 'SIGKILL');
    await until(() => !isRunning(pid), `node ${id} is dead`);
    rmSync(join(home, 'logs', `kafkaServer-${id}.pid`));
  }

  async loseDisk(host: PageHost): Promise<void> {
    await this.kill(host);
    rmSync(host.data, { recursive: true });
    mkdirSync(host.data);
  }
}
