/** Runs the steps of script.txt with the nodes and commands of one checkout. The commands run in this process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '#client/client.ts';
import { smallGroups } from '../../support/apache/plain-node.ts';
import { openTransaction } from '../../support/clients/open-transactions.ts';
import { freePort, freePorts } from '../../support/nodes/free-port.ts';
import { plainProperties, propertiesText, startMillrace } from '../../support/nodes/millrace.ts';
import '../../support/nodes/no-cloud-credentials.ts';
import { getPage } from '../../support/nodes/read-metrics.ts';
import { killOnExit, runCommand } from '../../support/nodes/run-command.ts';
import { admin, ownAuthentication, saslClient, saslNode } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { untilResponds, waitTimeoutMs } from '../../support/nodes/until.ts';
import { storedTierProperties } from '../stored-tier.ts';
import { metricsOutcomeOf, type Outcome, outcomeOf, toolOutcomeOf } from './outcome.ts';
import type { Step } from './script.ts';

interface Result {
  readonly status: number;
  readonly output: string;
  readonly stderr?: string;
}

interface Site {
  readonly bootstrap: string;
  readonly url: string;
  readonly metricsPort?: number;
}

const users: Readonly<Record<string, typeof admin>> = {
  admin,
  alice: { username: 'alice', password: 'alice-secret' },
  stranger: { username: 'stranger', password: 'wrong' },
};

const authorizer = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };

const commonProperties = {
  ...smallGroups,
  'auto.create.topics.enable': 'false',
  'num.io.threads': '1',
  'millrace.shards.min': '1',
  'group.share.min.heartbeat.interval.ms': '200',
  'group.share.heartbeat.interval.ms': '200',
  'group.share.assignment.interval.ms': '0',
};

export class Session implements AsyncDisposable {
  private readonly checkout: string;
  private readonly home = makeTempDir();
  private readonly resources = new AsyncDisposableStack();
  private readonly sites = new Map<string, Site>();
  private readonly variables = new Map([['dir', this.home]]);
  /** The exit status of the node that `serve` started. */
  private served: Promise<number> | undefined;

  constructor(checkout: string) {
    this.checkout = checkout;
    this.resources.defer(() => removeTempDir(this.home));
  }

  async start(): Promise<void> {
    const { home } = this;
    mkdirSync(join(home, 'tier'));
    for (const [name, user] of Object.entries(users))
      writeFileSync(join(home, name), propertiesText(saslClient('PLAIN', user)));
    await this.startNode('plain', {});
    await this.startNode('admin', {
      ...saslNode(),
      ...storedTierProperties(home),
      ...authorizer,
      'delegation.token.secret.key': 'a-secret-key',
      'super.users': 'User:admin',
      'millrace.http.editors': 'User:admin',
    });
    await this.configureToolsNode();
  }

  /** Writes the properties of the node that Apache Kafka's tools format, start and stop. */
  private async configureToolsNode(): Promise<void> {
    const [port, controllerPort, metricsPort] = await freePorts(3);
    const properties = {
      ...plainProperties(port, controllerPort, join(this.home, 'kafka')),
      ...commonProperties,
      ...authorizer,
      'super.users': 'User:ANONYMOUS',
      'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
      // kafka-server-stop.sh stops every node with the given ID, so the ID must be unique on this machine.
      'node.id': String(port),
    };
    writeFileSync(join(this.home, 'kafka.properties'), propertiesText(properties));
    this.sites.set('kafka', { bootstrap: `127.0.0.1:${port}`, url: '', metricsPort });
    this.variables.set('kafka', `127.0.0.1:${port}`).set('node', String(port));
  }

  private async startNode(name: string, own: Record<string, string>): Promise<void> {
    const url = `http://127.0.0.1:${await freePort()}`;
    const metricsPort = await freePort();
    const listeners = {
      'millrace.http.listeners': url,
      'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
    };
    const properties = { ...commonProperties, ...own, ...listeners };
    const node = this.resources.use(
      await startMillrace({ program: join(this.checkout, 'bin/millrace.js'), properties }),
    );
    const all = { ...plainProperties(node.port, node.controllerPort, node.directory), ...properties };
    writeFileSync(join(this.home, `${name}.properties`), propertiesText(all));
    this.sites.set(name, { bootstrap: node.bootstrap, url, metricsPort });
    this.variables.set(name, node.bootstrap);
    await untilResponds(url);
  }

  async run({ caller, action, input, captured }: Step): Promise<Result & { readonly outcome: Outcome }> {
    const fill = (line: string) => line.replace(/\$(\w+)/g, (whole, name) => this.variables.get(name) ?? whole);
    const [verb, ...words] = action.split(' ').map(fill);
    const result = await this.perform(caller, verb, words, input && fill(input));
    if (captured !== undefined)
      this.variables.set(captured, new RegExp(`"${captured}": ?"?([^",}]*)`).exec(result.output)?.[1] ?? '');
    const extract = verb === 'metrics' ? metricsOutcomeOf : verb.startsWith('kafka-') ? toolOutcomeOf : outcomeOf;
    return { ...result, outcome: extract(result.status, result.output.replaceAll(this.home, '$dir')) };
  }

  private async perform(caller: string, verb: string, words: string[], input?: string): Promise<Result> {
    if (/^[A-Z]+$/.test(verb)) return this.request(caller, verb, words[0], input);
    if (verb === 'start') return this.startCommand(words);
    if (verb.startsWith('kafka-')) return this.tool(verb, words, input);
    if (verb === 'serve') return this.serve(words);
    if (verb === 'served') return { status: await this.untilExit(), output: '' };
    if (verb === 'metrics') {
      const { status, text } = await getPage(this.siteOf(caller).metricsPort!, '/metrics');
      return { status, output: text };
    }
    if (verb === 'read-file') return { status: 0, output: readFileSync(words[0], 'utf8') };
    if (verb === 'write-file') writeFileSync(words[0], input!);
    else if (verb === 'client') await this.useClient(caller, words);
    else return this.command(caller, [verb, ...words], input);
    return { status: 0, output: '' };
  }

  private siteOf(caller: string) {
    return this.sites.get(caller in users ? 'admin' : caller)!;
  }

  private async command(caller: string, words: string[], input?: string): Promise<Result> {
    const login = caller in users ? ['--command-config', join(this.home, caller)] : [];
    const common = ['--format', 'json', '--server', this.siteOf(caller).bootstrap, ...login];
    return this.runModule(join(this.checkout, 'cli/millrace/main.ts'), [...words, ...common], input);
  }

  private async tool(name: string, words: string[], input?: string): Promise<Result> {
    if (!name.endsWith('.sh')) return this.runModule(join(this.checkout, `cli/kafka/${name}.ts`), words, input);
    const { code, stdout, stderr } = await runCommand(join(this.checkout, 'bin', name), words, { input });
    return { status: code, output: stdout, stderr };
  }

  private async runModule(path: string, words: string[], input = ''): Promise<Result> {
    const { run } = await import(path);
    const kit = await import(join(this.checkout, 'cli/kit/run-command.ts'));
    const streams = {
      stdin: Readable.from([Buffer.from(input)]),
      stdout: new PassThrough(),
      stderr: new PassThrough(),
    };
    const printed = Promise.all([text(streams.stdout), text(streams.stderr)]);
    const status = await kit.runCommand(run, words, streams).catch((error: Error) => {
      // An uncaught error ends a real process in the same way.
      streams.stderr.write(`${error.stack}\n`);
      return 1;
    });
    streams.stdout.end();
    streams.stderr.end();
    const [output, stderr] = await printed;
    return { status, output, stderr };
  }

  private async request(caller: string, method: string, path: string, body?: string): Promise<Result> {
    const user = users[caller];
    const isV2 = /^\/(topics|consumers)\//.test(path);
    const headers = {
      'content-type': isV2
        ? `application/vnd.kafka.${path.startsWith('/topics') ? 'json.' : ''}v2+json`
        : 'application/json',
      ...(user && { authorization: `Basic ${btoa(`${user.username}:${user.password}`)}` }),
    };
    const signal = AbortSignal.timeout(waitTimeoutMs);
    const response = await fetch(this.siteOf(caller).url + path, { method, headers, body: body ?? null, signal });
    return { status: response.status, output: await response.text() };
  }

  /** Starts a process that ends with the session at the latest. */
  private spawnNode(file: string, parameters: string[]) {
    const child = spawn(file, parameters, { cwd: this.home, stdio: ['ignore', 'pipe', 'ignore'] });
    killOnExit(child);
    const closed = once(child, 'close');
    this.resources.defer(async () => {
      child.kill();
      await closed;
    });
    return { lines: createInterface(child.stdout), closed };
  }

  /** Runs kafka-server-start.sh until its node is ready. The step `served` waits for the node to exit. */
  private async serve(words: string[]): Promise<Result> {
    const { lines, closed } = this.spawnNode(join(this.checkout, 'bin/kafka-server-start.sh'), words);
    this.served = closed.then(([code]) => code ?? -1);
    const ready = new Promise<number>((resolve) => {
      lines.on('line', (line) => line.includes('"serving on ') && resolve(0));
    });
    return { status: await Promise.race([ready, this.served]), output: '' };
  }

  private untilExit(): Promise<number> {
    return Promise.race([this.served!, sleep(waitTimeoutMs, -1, { ref: false })]);
  }

  /** Starts a node and returns its first output line. Later steps reach the node as the caller `started`. */
  private async startCommand(words: string[]): Promise<Result> {
    const { lines, closed } = this.spawnNode(process.execPath, [
      join(this.checkout, 'bin/millrace.js'),
      'start',
      ...words,
    ]);
    const [first] = await Promise.race([once(lines, 'line'), closed]);
    if (typeof first !== 'string') return { status: first, output: '' };
    const { bootstrap, faults: url } = JSON.parse(first);
    this.sites.set('started', { bootstrap, url });
    return { status: 0, output: first };
  }

  /** Creates state that no command can: an open transaction, a rejected record, or a record that stays locked. */
  private async useClient(caller: string, [deed, id, topic]: string[]): Promise<void> {
    const login = caller === 'admin' ? { authenticate: ownAuthentication('PLAIN') } : {};
    const client = this.resources.use(await connect({ bootstrap: this.siteOf(caller).bootstrap, ...login }));
    if (deed === 'begins') return void (await openTransaction(client, id, topic));
    const consumer = client.shareConsumer({ group: id, topics: [topic], fetchWaitMs: 100 });
    const [record] = await consumer.read({ maxWaitMs: waitTimeoutMs });
    if (deed === 'holds') return void this.resources.use(consumer);
    record.reject();
    await consumer.commit();
    await consumer.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.resources.disposeAsync();
  }
}
