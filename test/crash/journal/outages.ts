/** Three nodes, each on an ext4 file system of its own, lose their page caches at the same instant, under load. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { NodeClient } from '../../support/clients/calls.ts';
import { connectPatiently } from '../../support/clients/numbered-topic.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { framesOf, journalsIn } from '../../support/nodes/journals.ts';
import { suspend } from '../../support/nodes/suspend.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { Ext4Image } from './ext4-image.ts';
import { OutageLoad, topic } from './outage-load.ts';
import { canObserveSyncs, SyncSwitches } from './sync-switches.ts';

const [journalBytes, recoveryTimeoutMs] = [512 * 1024, 500];
/** Durability and the minimum of replicas in sync have their defaults. */
const properties = {
  'millrace.journal.bytes': String(journalBytes),
  // A late node misses this timeout, so only the quorum can keep its records.
  'millrace.unclean.recovery.timeout.ms': String(recoveryTimeoutMs),
  'transaction.state.log.num.partitions': '3',
  'group.consumer.session.timeout.ms': '600000',
  'group.consumer.max.session.timeout.ms': '600000',
};

/** The indexes of the nodes whose flushes are slow, whose disk is lost, and that boots late. */
export interface Outage {
  readonly slow?: number | undefined;
  readonly lost?: number | undefined;
  readonly late?: number | undefined;
  /** How often each kind of work is done before the power fails. */
  readonly workCount: number;
}

/** The promised records that are lost, and those that were in no node's segments when the power returned. */
export interface OutageResult {
  readonly lost: string[];
  readonly notInSegments: string[];
}

export function outageOf(seed: number): Outage {
  const random = new SeededRandom(seed);
  const slow = random.below(3);
  const other = (slow + 1 + random.below(2)) % 3;
  const workCount = 1 + random.below(6);
  // In the worst case, only the late node still has the last records.
  if (random.oneIn(4)) return { slow, lost: other, late: 3 - slow - other, workCount };
  const anyNode = (times: number) => (random.oneIn(times) ? random.below(3) : undefined);
  return { slow: random.oneIn(4) ? undefined : slow, lost: anyNode(3), late: anyNode(2), workCount };
}

export class Outages {
  readonly load: OutageLoad;
  private readonly cluster: TestCluster;
  private readonly disks: readonly { image: Ext4Image; switches: SyncSwitches }[];

  private constructor(cluster: TestCluster, disks: Outages['disks'], load: OutageLoad) {
    this.cluster = cluster;
    this.disks = disks;
    this.load = load;
  }

  /** Returns null, and skips the test, if the machine does not allow it. */
  static async start(t: TestContext): Promise<Outages | null> {
    if (!canObserveSyncs(t)) return null;
    const disks = [];
    while (disks.length < 3) {
      const image = await Ext4Image.mount(t);
      if (image === null) return null;
      disks.push({ image, switches: new SyncSwitches(t) });
    }
    const members = disks.map(({ image, switches: { behind } }, at) => ({
      id: at + 1,
      behind,
      properties: { ...properties, 'log.dirs': join(image.mountPoint, 'data') },
    }));
    const cluster = await TestCluster.start(members, t);
    await using client = await connectPatiently(cluster.bootstrap());
    return new Outages(cluster, disks, await OutageLoad.create(client));
  }

  haveJournalsWrapped(): boolean {
    return this.cluster.nodes.every(({ directory }) => {
      const journals = journalsIn(directory);
      const hasWrapped = (name: string) => framesOf(directory, name).some(({ position }) => position > journalBytes);
      return journals.length > 0 && journals.every(hasWrapped);
    });
  }

  /** From now on, the topic's records are acknowledged without a flush. */
  async cacheWrites(t: TestContext): Promise<void> {
    const admin = await NodeClient.connect(this.cluster.portOf(1), t);
    assert.equal(await admin.configure(topic, { 'millrace.write.caching': 'true' }), 0);
    await this.cluster.informed();
  }

  async run(outage: Outage, isDue = () => true): Promise<OutageResult> {
    const { cluster, disks, load } = this;
    const switches = outage.slow === undefined ? undefined : disks[outage.slow].switches;
    switches?.turnOn('slow');
    await load.run(await connectPatiently(cluster.bootstrap()), outage.workCount, isDue, () => this.cutPower());
    switches?.turnOff('slow');
    await Promise.all(disks.map(({ image }) => image.switchToCopy()));
    const paths = cluster.nodes.flatMap(({ directory }) => globSync(join(directory, `${topic}-*/*.log`)));
    const segments = paths.map((path) => readFileSync(path, 'latin1')).join();
    const notInSegments = [...load.promised.difference(new Set(segments.match(/<\d+ \d+>/g)))];
    await this.boot(outage);
    await using client = await connectPatiently(cluster.bootstrap());
    const lost = await load.lostRecords(client);
    await load.assertCommitsSurvived(client);
    for (const node of cluster.nodes) assert.doesNotMatch(node.output(), /a journal is unusable/);
    return { lost, notInSegments };
  }

  private async cutPower(): Promise<void> {
    const { nodes } = this.cluster;
    await Promise.all(nodes.map(({ pid }) => suspend(pid)));
    await Promise.all(this.disks.map(({ image }) => image.copy()));
    await Promise.all(nodes.map((node) => node.kill()));
  }

  private async boot({ lost, late }: Outage): Promise<void> {
    const { nodes } = this.cluster;
    if (lost !== undefined) await nodes[lost].replaceDisk();
    const early = Promise.all(nodes.filter((_, at) => at !== late).map((node) => node.start()));
    if (late === undefined) return void (await early);
    // Two nodes may have to wait for the third before they are ready.
    await Promise.race([early, sleep(10 * recoveryTimeoutMs)]);
    await sleep(3 * recoveryTimeoutMs);
    await Promise.all([early, nodes[late].start()]);
  }
}
