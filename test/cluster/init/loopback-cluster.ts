/**
 * A cluster from `millrace init` whose hosts have loopback addresses. Unlike a `Site`, it is reachable from the test's
 * process, where commands and clients cost no startup.
 */

import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '#cli/millrace/main.ts';
import { type Client, connect } from '#client/client.ts';
import { clientSettings } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { type JobQueue, openQueue } from '#features/embed/queue.ts';
import { type CleanupScope, StartedProgram } from '../../packaging/shipped/started-program.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { freeRange } from '../../support/nodes/free-port.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { loopbackNames } from './loopback-names.ts';

const launcher = join(import.meta.dirname, '../../../bin/millrace.js');
const portOffsets = { http: 4, metrics: 5 } as const;

/** Two shards, and fewer partitions and shorter waits than the defaults, which only save time. */
const overrides = {
  'num.io.threads': 2,
  'millrace.shards.min': 2,
  'millrace.shards.max': 2,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 3,
  'share.coordinator.state.topic.num.partitions': 3,
  'group.initial.rebalance.delay.ms': 0,
  'group.streams.initial.rebalance.delay.ms': 0,
  'group.share.assignment.interval.ms': 0,
};

/** Stands in for a service manager, so that the commands of `millrace node` can start a child of the test. */
const supervisor = `mkfifo start; echo up
while read _ <start; do
  "$0" "$@" start config/server.properties & echo $! >pid
  wait $!; echo "the node has exited with $?"; rm pid
done`;
const service = `cd "hosts/$NODE_HOST"
if [ "$1" = start ]; then echo >start; exit; fi
kill -"$1" "$(cat pid)"
while [ -e pid ]; do sleep 0.1; done`;

export const startWith = "--start-with 'sh -e service start'";
export const stopWith = "--stop-with 'sh -e service TERM'";

export class LoopbackCluster {
  private readonly t: CleanupScope;
  private readonly port: number;
  private readonly supervisors = new Map<string, StartedProgram>();

  private constructor(t: CleanupScope, port: number) {
    this.t = t;
    this.port = port;
  }

  /** Makes a new directory the working directory, so a process can have one such cluster at a time. */
  static async start(t: CleanupScope, hosts: readonly string[], flags = ''): Promise<LoopbackCluster> {
    await import(loopbackNames);
    const home = makeTempDir();
    process.chdir(home);
    writeFileSync('service', service);
    const port = await freeRange(portOffsets.metrics + 1);
    const cluster = new LoopbackCluster(t, port);
    const settings = Object.entries({
      ...overrides,
      'millrace.http.listeners': `https://THIS-HOST:${port + portOffsets.http}`,
      'millrace.metrics.listener': `http://THIS-HOST:${port + portOffsets.metrics}`,
    }).map(([key, value]) => `--override ${key}=${value}`);
    const paths = `--config-dir '${home}/hosts/THIS-HOST/config' --log-dirs '${home}/hosts/THIS-HOST/data'`;
    await cluster.millrace(`init ${hosts.join(' ')} --port ${port} ${paths} ${settings.join(' ')} ${flags}`);
    for (const host of hosts) await cluster.deploy(host);
    cluster.sourceEnvironment();
    for (const host of hosts) await cluster.serves(host);
    return cluster;
  }

  sourceEnvironment(): void {
    const lines = readFileSync('cluster/admin/env.sh', 'utf8').matchAll(/^export (MILLRACE_\w+)='?(.*?)'?$/gm);
    for (const [, name, value] of lines) process.env[name!] = value;
  }

  /** Single quotes group words into one argument. */
  attempt(line: string, input = '') {
    return runOurs(
      run,
      line.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", '')),
      input,
    );
  }

  async millrace(line: string, status = 0, input = '') {
    const result = await this.attempt(line, input);
    assert.equal(result.code, status, `millrace ${line}\n${result.stdout}${result.stderr}`);
    return result;
  }

  /** Gives a host its folder and an empty disk, and starts its node. */
  async deploy(host: string, flags = ''): Promise<void> {
    // The hosts share a file system and a network, so each gets its own paths and binds only its own address.
    const file = `cluster/${host}/server.properties`;
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll('THIS-HOST', host).replaceAll('://:', `://${host}:`));
    mkdirSync(`hosts/${host}/config`, { recursive: true });
    rmSync(`hosts/${host}/data`, { recursive: true, force: true });
    for (const name of readdirSync(`cluster/${host}`)) this.copy(name, [host]);
    if (!this.supervisors.has(host)) {
      const words = ['-c', supervisor, process.execPath, '--import', loopbackNames, launcher];
      // Without the size of its thread pool, a node that has --import starts twice.
      const env = {
        ...process.env,
        UV_THREADPOOL_SIZE: '48',
        MILLRACE_SERVER: undefined,
        MILLRACE_COMMAND_CONFIG: undefined,
      };
      const program = new StartedProgram(this.t, 'sh', words, { cwd: `hosts/${host}`, env });
      this.supervisors.set(host, program);
      await program.prints(/^up$/m);
    }
    await this.millrace(`node bootstrap hosts/${host}/config ${startWith} ${flags}`);
  }

  copy(name: string, hosts: Iterable<string>): void {
    for (const host of hosts) copyFileSync(`cluster/${host}/${name}`, `hosts/${host}/config/${name}`);
  }

  async service(host: string, action: 'start' | 'TERM' | 'KILL'): Promise<void> {
    const { code, stderr } = await runCommand('sh', ['-e', 'service', action], { env: { NODE_HOST: host } });
    assert.equal(code, 0, stderr);
  }

  /** Waits until the node that was started last serves clients and HTTP. */
  async serves(host: string): Promise<void> {
    const isServing = () => this.log(host).split('the node has exited').at(-1)!.includes('serving on');
    await this.supervisors.get(host)!.until(isServing, `${host} serves`);
    const ca = readFileSync('cluster/admin/authority.pem', 'utf8');
    await eventually(() => exchange(`${this.registryOf(host)}/schemas/types`, { ca }), `${host} serves HTTP`);
  }

  /** What all nodes of a host have logged. */
  log(host: string): string {
    return this.supervisors.get(host)!.printed;
  }

  get usedHosts(): string[] {
    return [...this.supervisors.keys()];
  }

  async metrics(host: string): Promise<string> {
    return (await fetch(`http://${host}:${this.port + portOffsets.metrics}/metrics`)).text();
  }

  registryOf(host: string): string {
    return `https://${host}:${this.port + portOffsets.http}`;
  }

  async passesChecks(): Promise<void> {
    let printed = '';
    const passes = async (): Promise<boolean> => {
      const { code, stdout, stderr } = await this.attempt('status --check');
      printed = `${stdout}${stderr}`;
      // Each attempt takes CPU time from the nodes.
      return code === 0 || sleep(1000, false);
    };
    await until(passes, 'the checks pass').catch((error: Error) => assert.fail(`${error.message}\n${printed}`));
  }
}

interface HttpResult {
  readonly status: number;
  readonly body: string;
}

function exchange(url: string, options: object, body?: object): Promise<HttpResult> {
  return new Promise((resolve, reject) => {
    request(url, { ...options, agent: false, headers: { 'content-type': 'application/json' } }, (response) =>
      resolve(text(response).then((received) => ({ status: response.statusCode!, body: received }))),
    )
      .on('error', reject)
      .end(body && JSON.stringify(body));
  });
}

/** Clients that have only what `app add` has written into a folder. */
export class AppFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  connect(): Promise<Client> {
    const properties = this.read('java');
    return connect({ ...clientSettings(properties), bootstrap: properties.get('bootstrap.servers')! });
  }

  queue<Data>(topic: string, group: string): Promise<JobQueue<Data>> {
    const { 'bootstrap.servers': brokers, ...properties } = Object.fromEntries(this.read('java'));
    return openQueue<Data>({ brokers: brokers!, topic, group, properties });
  }

  /** @param line a method and a path. */
  http(line: string, body?: object, registry?: string): Promise<HttpResult> {
    const properties = this.read('registry');
    const [method, path] = line.split(' ');
    const auth = properties.get('basic.auth.user.info');
    // Java accepts spaces in place of the line breaks of PEM.
    const ca = properties.get('schema.registry.ssl.truststore.certificates')!.replaceAll(/ (?!CERTIFICATE-)/g, '\n');
    return exchange(
      `${registry ?? properties.get('schema.registry.url')!.split(',')[0]}${path}`,
      { method, auth, ca },
      body,
    );
  }

  private read(name: string): ReadonlyMap<string, string> {
    return readPropertiesFile(join(this.path, `${name}.properties`));
  }
}
