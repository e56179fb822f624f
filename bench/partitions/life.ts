/** The life of a node with very many partitions: made, stopped, started, killed, started. */
import { existsSync, rmSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { WireClient } from '../load/wire-client.ts';
import type { Options } from '../options.ts';
import { formatApache, startApache } from '../peer/apache.ts';
import { logRoot, type NodeFiles, writeNodeFiles } from '../peer/node-properties.ts';
import { startOurs } from '../peer/ours.ts';
import type { Target } from '../target.ts';
import type { Timeline } from './monitor.ts';
import { createTopic, partitionsPerTopic, produceOne, sampleOf } from './requests.ts';
import { SteadyClient, steadyPartitions, steadyTopic } from './steady-client.ts';
import { Steps } from './steps.ts';

const connections = 4;
const idleMs = 3000;
/** How long one partition may be without a leader. Apache Kafka makes the files of all before it serves the last. */
const timeoutMs = 300_000;
/** Apache Kafka gets a quarter of the machine's memory. It raises its limit of open files by itself. */
const apacheHeap = [`-Xmx${Math.floor(totalmem() / 4 / 2 ** 20)}M`, '-Xms1G'];
/** How a log names the limits of a machine that many partitions reach first. */
const reasons = /Too many open files|Map failed|OutOfMemoryError[^\n]*|Cannot allocate memory/;

/** What was measured until the end, and what ended it before that; undefined if nothing did. */
export interface Life {
  readonly figures: Record<string, number>;
  readonly ended: string | undefined;
  readonly timeline: Timeline;
}

export async function liveWith(name: 'ours' | 'peer', options: Options, said: (step: string) => void): Promise<Life> {
  const files = await writeNodeFiles(logRoot(options.logRoot), options.properties);
  const node = new Node(name, files, options.partitions, said);
  const { steps } = node;
  try {
    await node.live();
    return { figures: steps.figures, ended: undefined, timeline: steps.monitor.end() };
  } catch (error) {
    const why = reasons.exec(await node.kill())?.[0] ?? 'its log names no limit of the system';
    const ended = `${error instanceof Error ? error.message : String(error)} (${why})`;
    return { figures: steps.figures, ended, timeline: steps.monitor.end() };
  } finally {
    await node.kill();
    rmSync(files.directory, { recursive: true, force: true, maxRetries: 10 });
  }
}

class Node {
  readonly steps: Steps;
  private readonly name: 'ours' | 'peer';
  private readonly files: NodeFiles;
  private readonly partitions: number;
  private readonly holds: string;
  private target: Target | undefined;

  constructor(name: 'ours' | 'peer', files: NodeFiles, partitions: number, said: (step: string) => void) {
    this.name = name;
    this.files = files;
    this.partitions = partitions;
    this.steps = new Steps(name === 'ours', said);
    this.holds = join(files.directory, 'holds');
    this.steps.monitor.node('node', this.holds);
  }

  async live(): Promise<void> {
    const { steps } = this;
    const { figures } = steps;
    if (this.name === 'peer') formatApache(this.files);
    await this.start();
    await this.each([0], (client) => createTopic(client, steadyTopic, { partitions: steadyPartitions }));
    await this.beginSteady();
    await steps.run('empty', () => sleep(idleMs));
    await steps.run('create', () => this.create());
    await steps.run('idle', () => sleep(idleMs));
    figures['idle MB'] = steps.monitor.residentMb();
    await steps.run('produce', () => this.produce());
    await steps.endSteady();
    await this.stop();
    await steps.run('start', () => this.start());
    figures['started MB'] = steps.monitor.residentMb();
    await this.beginSteady();
    await steps.run('produce after start', () => this.produce());
    await steps.endSteady();
    await this.kill();
    await steps.run('start after kill', () => this.start());
    await this.beginSteady();
    await steps.run('produce after kill', () => this.produce());
    await steps.endSteady();
  }

  private async beginSteady(): Promise<void> {
    const { port } = this.target!;
    this.steps.steady = await SteadyClient.start(
      Array.from({ length: steadyPartitions }, (_, index) => ({ index, port })),
    );
  }

  /** Returns what the process wrote. */
  async kill(): Promise<string> {
    this.steps.steady?.drop();
    const target = this.target;
    this.target = undefined;
    if (target === undefined) return '';
    if (existsSync(`/proc/${target.pid}`)) process.kill(target.pid, 'SIGKILL');
    return target.stop(true);
  }

  private async start(): Promise<void> {
    const preload = join(import.meta.dirname, 'holds.ts');
    const env = { MILLRACE_BENCH_HOLDS: this.holds, NODE_OPTIONS: `--import ${preload}` };
    const spawned = (pid: number): void => this.steps.monitor.runs('node', pid);
    this.target = await (this.name === 'ours'
      ? startOurs(this.files, undefined, env, spawned)
      : startApache(this.files, {}, spawned, apacheHeap));
  }

  private async stop(): Promise<void> {
    const target = this.target!;
    this.target = undefined;
    await this.steps.run('stop', async () => void (await target.stop(true)));
  }

  private create(): Promise<void> {
    const topics = Array.from({ length: Math.ceil(this.partitions / partitionsPerTopic) }, (_, topic) => topic);
    return this.each(topics, (client, topic) => {
      const partitions = Math.min(partitionsPerTopic, this.partitions - topic * partitionsPerTopic);
      return createTopic(client, `t${topic}`, { partitions });
    });
  }

  /** One record to each of the sample, the same each time, until all are acknowledged. */
  private produce(): Promise<void> {
    return this.each(sampleOf(this.partitions), async (client, partition) => {
      const giveUpAtMs = performance.now() + timeoutMs;
      for (;;) {
        const errorCode = await produceOne(client, partition);
        if (errorCode === 0) return;
        if (performance.now() > giveUpAtMs)
          throw new Error(`partition ${partition} refuses a record: error ${errorCode}`);
        await sleep(10);
      }
    });
  }

  private async each(
    items: readonly number[],
    run: (client: WireClient, item: number) => Promise<void>,
  ): Promise<void> {
    let next = 0;
    const work = async (): Promise<void> => {
      const client = await WireClient.connect(this.target!.port);
      try {
        while (next < items.length) await run(client, items[next++]!);
      } finally {
        client.close();
      }
    };
    await Promise.all(Array.from({ length: Math.min(connections, items.length) }, work));
  }
}
