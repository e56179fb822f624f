/** Measures a fully grown cluster: first writes and, on the benchmark's own nodes, failures and restarts. */

import { setTimeout as sleep } from 'node:timers/promises';
import pMap from 'p-map';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import { withRetries } from '#client/with-retries.ts';
import type { MetadataResponsePartition } from '#engine/protocol/generated/metadata-response.js';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { noiseFields } from '../cluster/host-noise.ts';
import type { LocalNodes } from '../cluster/local-nodes.ts';
import { chunksOf } from '../cluster/topics.ts';
import { Histogram } from '../load/histogram.ts';
import { formatNumber } from '../results/figures.ts';
import type { Verification } from '../results/report.ts';
import { totalOf } from '../results/summary.ts';
import type { GrowthResult, StressRun } from './growth.ts';
import { nodeCpuMeter } from './node-cpu.ts';
import { stallTimeoutMs } from './partition-set.ts';
import { readBack } from './read-back.ts';

/** The number of partitions whose first write is timed individually. */
const timedFirstRecords = 200;
const reassignmentsPerRequest = 5000;
/** The partitions that are not in use are written in groups of this size, a few groups at a time. */
const idleWrites = { groupSize: 1000, groupsAtOnce: 4 };
/** The nodes have closed their idle logs when they use less CPU time than this, in all, for two samples in a row. */
const rest = { cores: 0.25, sampleMs: 1000, maxMs: 120_000 };

const isFullyInSync = (each: MetadataResponsePartition): boolean => each.isrNodes.length === each.replicaNodes.length;

/** Records the seconds since the step began as a figure and, on request, each node's CPU time since then. */
type Mark = (figure: string, options?: { readonly withCpu: boolean }) => void;

export interface LifeCyclePlan {
  readonly inUse: number;
  readonly replicas: number;
  /** The node to kill. Null for a single node or an external cluster. */
  readonly victim: number | null;
  readonly reassigned: number;
  /** The partitions that are not in use get a record too, and every record is read back at the end. */
  readonly written: boolean;
}

export class LifeCycle {
  private readonly stressRun: StressRun;
  private readonly plan: LifeCyclePlan;
  private readonly inUse: readonly number[];
  private readonly figures: Record<string, number> = {};
  private readonly bystanderFigures: Record<string, number> = {};
  private readonly checks: Verification[] = [];

  constructor(stage: StressRun, plan: LifeCyclePlan) {
    this.stressRun = stage;
    this.plan = plan;
    this.inUse = stage.partitions.sample(plan.inUse);
  }

  /** Adds one measurement, with the figures so far if a step fails. */
  async measure(grown: GrowthResult): Promise<void> {
    const { session, target, partitions, description } = this.stressRun;
    const { written } = this.plan;
    const [startedAtMs, noise] = [Date.now(), session.watchHost()];
    Object.assign(this.figures, grown.creation);
    this.bystanderFigures['bystander max during creation ms'] = grown.maxBystanderMs;
    try {
      if (written) await this.writeOthers();
      await this.writeFirstRecords();
      if (target.local !== null) await this.failAndRestart(target.local);
      if (written) await this.readAll();
    } finally {
      session.measurements.push({
        name: `Life cycle with ${description}${written ? ', all partitions written' : ''}`,
        cluster: target.facts.name,
        workload: `${this.inUse.length.toLocaleString('en')} of ${countText(partitions.count, 'partition')} in use`,
        rounds: [{ startedAtMs, endedAtMs: Date.now(), figures: { ...this.figures, ...this.bystanderFigures } }],
        ...noiseFields(noise()),
        verified: totalOf(this.checks),
        partitionCount: partitions.count,
      });
    }
  }

  private async failAndRestart(local: LocalNodes): Promise<void> {
    const { victim, reassigned, written } = this.plan;
    this.recordMemory(local, 'memory of all nodes MB');
    if (victim !== null) await this.killNode(local, victim);
    if (victim !== null && written) await this.stopNode(local, victim);
    if (reassigned > 0) await this.reassign(local);
    await this.restart(local, 'SIGTERM');
    if (victim === null || written) await this.restart(local, 'SIGKILL');
  }

  private async writeOthers(): Promise<void> {
    const { partitions } = this.stressRun;
    const inUse = new Set(this.inUse);
    const others = Array.from({ length: partitions.count }, (_, number) => number).filter((each) => !inUse.has(each));
    await this.observe('first writes to the others', async (mark) => {
      const groups = chunksOf(others, idleWrites.groupSize);
      await pMap(groups, (group) => partitions.write(group), { concurrency: idleWrites.groupsAtOnce });
      mark('first records in all other partitions', { withCpu: true });
    });
    await this.letOthersSleep();
  }

  /** Waits until the benchmark's own nodes have closed their idle logs. Apache Kafka has no idle time. */
  private async letOthersSleep(): Promise<void> {
    const { session, target, partitions } = this.stressRun;
    const { local, client, brokers, facts } = target;
    if (local === null) return;
    session.monitor.step(`${facts.name}, ${countText(partitions.count, 'partition')}, waiting until they are idle`);
    const resource = { type: resourceType.broker, name: `${brokers[0]}` };
    const [configs] = await withRetries(() => describeConfigs(client, [resource]));
    const idleMs = Number(configs.find(({ name }) => name === 'millrace.partition.idle.ms')?.value ?? 0);
    // Logs are closed by a periodic check, at the latest after half of the idle time again.
    await sleep(1.5 * idleMs, undefined, { signal: session.signal });
    const giveUpMs = performance.now() + rest.maxMs;
    for (let quietCount = 0; quietCount < 2 && performance.now() < giveUpMs; ) {
      const before = local.cpuSeconds() ?? 0;
      await sleep(rest.sampleMs, undefined, { signal: session.signal });
      const cores = ((local.cpuSeconds() ?? 0) - before) / (rest.sampleMs / 1000);
      quietCount = cores < rest.cores ? quietCount + 1 : 0;
    }
  }

  /** Each event begins from the same state: the partitions in use are open, and all others are closed. */
  private async settle(): Promise<void> {
    if (!this.plan.written) return;
    await this.letOthersSleep();
    await this.stressRun.partitions.write(this.inUse);
  }

  private async readAll(): Promise<void> {
    const { target, partitions, session } = this.stressRun;
    const mark = this.begin('reading every record');
    this.checks.push(await readBack(target, partitions.written, session.signal));
    mark('reading every record back', { withCpu: true });
  }

  private async writeFirstRecords(): Promise<void> {
    const { partitions } = this.stressRun;
    const latency = new Histogram();
    await this.observe('first writes', async (mark) => {
      for (const number of this.inUse.slice(0, timedFirstRecords)) {
        const startMs = performance.now();
        await partitions.write([number]);
        latency.add(performance.now() - startMs);
      }
      await partitions.write(this.inUse.slice(timedFirstRecords));
      mark('first records in all partitions in use');
    });
    this.figures['first record in a sleeping partition, p50 ms'] = latency.percentileMs(50);
    this.figures['first record in a sleeping partition, p99 ms'] = latency.percentileMs(99);
  }

  private async killNode(local: LocalNodes, victim: number): Promise<void> {
    const { partitions, target } = this.stressRun;
    const witness = target.brokers.find((node) => node !== victim)!;
    const led = this.inUse.filter((number) => partitions.replicasOf(number)[0] === victim);
    await this.observe('failover', async (mark) => {
      await local.stop([victim], 'SIGKILL');
      if (this.plan.replicas > 1) {
        await partitions.write(led, victim);
        mark('kill -9 of a node, until its partitions in use are served', { withCpu: true });
      }
      await partitions.until(witness, 'other leaders', ({ leaderId }) => leaderId !== victim);
      mark('kill -9 of a node, until it leads no partition');
    });
    await this.observe('rejoin', async (mark) => {
      await local.start([victim]);
      await this.untilInSync(witness, 'its restart, until it is in', mark);
      await partitions.until(witness, 'its preferred leaders', (each) => each.leaderId === each.replicaNodes[0]);
      await partitions.write(led);
      mark('its restart, until it leads and serves again', { withCpu: true });
    });
    this.recordMemory(local, 'memory after the rejoin MB');
  }

  private async stopNode(local: LocalNodes, victim: number): Promise<void> {
    const { partitions, target } = this.stressRun;
    const witness = target.brokers.find((node) => node !== victim)!;
    await this.settle();
    await this.observe('a clean stop and rejoin', async (mark) => {
      await local.stop([victim], 'SIGTERM');
      mark('controlled shutdown of a node');
      if (this.plan.replicas > 1) await partitions.write(this.inUse, victim);
      const markRejoin = this.begin('rejoin after a clean stop');
      await local.start([victim]);
      await this.untilInSync(witness, 'its start after that, until it is in', markRejoin);
    });
  }

  private async untilInSync(witness: number, figure: string, mark: Mark): Promise<void> {
    const { partitions } = this.stressRun;
    const { written } = this.plan;
    if (written) {
      await partitions.until(witness, 'full ISRs', isFullyInSync, this.inUse);
      mark(`${figure} the ISRs of the partitions in use`);
    }
    await partitions.until(witness, 'full ISRs', isFullyInSync);
    mark(`${figure} every ISR`, { withCpu: written });
  }

  /** Replaces the leader of the first partitions with a new broker. */
  private async reassign(local: LocalNodes): Promise<void> {
    const { partitions, target, session } = this.stressRun;
    const { client } = target;
    const numbers = Array.from({ length: Math.min(this.plan.reassigned, partitions.count) }, (_, number) => number);
    partitions.reassigned = { count: numbers.length, to: await local.addBroker() };
    await this.observe('reassignment', async (mark) => {
      for (const chunk of chunksOf(numbers, reassignmentsPerRequest)) {
        const moves = chunk.map((number) => ({
          ...partitions.placeOf(number),
          replicas: partitions.replicasOf(number),
        }));
        const [refused] = await withRetries(() => alterReassignments(client, moves, false));
        if (refused !== undefined) throw new CommandError(`a reassignment was refused: ${refused.text}`);
      }
      let [left, giveUpMs] = [Number.POSITIVE_INFINITY, 0];
      while (left > 0) {
        await sleep(500, undefined, { signal: session.signal });
        const { size } = await listReassignments(client);
        if (size < left) [left, giveUpMs] = [size, performance.now() + stallTimeoutMs];
        if (performance.now() > giveUpMs) throw new CommandError(`${left} reassignments make no progress`);
      }
      mark(`reassigning ${countText(numbers.length, 'replica')} to a new broker`);
    });
  }

  private async restart(local: LocalNodes, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const name = signal === 'SIGTERM' ? 'restart' : 'recovery after kill -9';
    await this.settle();
    const markStop = this.begin(signal === 'SIGTERM' ? 'controlled shutdown' : 'kill -9');
    await local.stop(local.ids, signal);
    if (signal === 'SIGTERM') markStop('controlled shutdown of all nodes', { withCpu: true });
    const mark = this.begin(name);
    await local.start(local.ids);
    mark(`${name}, until all nodes serve clients`);
    await this.stressRun.partitions.write(this.inUse);
    mark(`${name}, until the partitions in use are served`, { withCpu: true });
    if (!this.plan.written) return;
    const isServed = (each: MetadataResponsePartition): boolean => each.leaderId >= 0 && isFullyInSync(each);
    await this.stressRun.partitions.until(local.ids[0], 'full ISRs', isServed);
    mark(`${name}, until all partitions are in sync`, { withCpu: true });
  }

  private async observe(step: string, work: (mark: Mark) => Promise<void>): Promise<void> {
    const { latency, verified } = await this.stressRun.bystander.during(() => work(this.begin(step)));
    this.checks.push(verified);
    if (latency.count > 0) this.bystanderFigures[`bystander max during ${step} ms`] = latency.percentileMs(100);
  }

  private begin(step: string): Mark {
    const { session, target, partitions } = this.stressRun;
    session.monitor.step(`${target.facts.name}, ${countText(partitions.count, 'partition')}, ${step}`);
    const [cpuSoFar, startMs] = [nodeCpuMeter(target.local), performance.now()];
    return (figure, options) => {
      const seconds = (performance.now() - startMs) / 1000;
      this.figures[`${figure} s`] = seconds;
      session.monitor.note(`  ${figure}: ${formatNumber(seconds)} s`);
      if (options?.withCpu) Object.assign(this.figures, cpuSoFar(`${figure} s`));
    };
  }

  private recordMemory(local: LocalNodes, figure: string): void {
    const memoryMb = local.residentMb();
    if (memoryMb !== null) this.figures[figure] = memoryMb;
  }
}
