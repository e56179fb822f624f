/** The steps of directed histories in which replicas of a compacted partition are away. */

import assert from 'node:assert/strict';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { LogState } from '#engine/log/state/log-state.ts';
import { viewOfFiles } from '../../../../simulation/absences/consumer-view.ts';
import { privateField } from '../../../../support/worlds/private-field.ts';
import { clusterTopic } from '../../../../support/worlds/replica-cluster.ts';
import { ScrubbedCluster } from '../../../../support/worlds/scrubbed-cluster.ts';

export const directory = `${clusterTopic}-0`;
export const retentionMs = 100;

export const isSettingAside = (log: PartitionLog) => privateField<LogState>(log, 'state').manifest.isSettingAside;

export class History {
  readonly world: ScrubbedCluster;

  constructor(world: ScrubbedCluster) {
    this.world = world;
  }

  static async start(options: Parameters<typeof ScrubbedCluster.start>[0] = {}): Promise<History> {
    const properties = { 'replica.fetch.max.bytes': '1', 'replica.fetch.backoff.ms': '20', ...options.properties };
    return new History(
      await ScrubbedCluster.start({ isCompacted: true, deleteRetentionMs: retentionMs, ...options, properties }),
    );
  }

  get cluster() {
    return this.world.cluster;
  }

  async leave(id: number): Promise<void> {
    if (this.cluster.state(0).isr.includes(id)) await this.inSync();
    await this.cluster.finish(this.cluster.nodes.get(id)!.writeCheckpoints());
    this.cluster.kill(id);
    this.cluster.fence(id);
    await this.cluster.run(30);
  }

  /** Writes enough other keys to seal the segments, and compacts until everything that may be purged is gone. */
  async purge(...ids: number[]): Promise<void> {
    for (let round = 0; round < 3; round++) {
      for (let count = 0; count < 14; count++) await this.world.write([`other${round}-${count}`]);
      await this.inSync();
      for (const id of ids) await this.world.compact(id);
      await this.cluster.run(retentionMs, 10);
    }
  }

  async inSync(): Promise<void> {
    const { leader, isr } = this.cluster.state(0);
    const { logEndOffset } = (await this.world.replica(leader)).log;
    for (const id of isr) {
      const { log } = await this.world.replica(id);
      await this.cluster.until(() => log.highWatermark === logEndOffset, `node ${id} catches up`);
    }
  }

  async join(id: number): Promise<void> {
    await this.cluster.until(() => this.cluster.state(0).isr.includes(id), `node ${id} joins the ISR`);
    await this.cluster.run(50);
  }

  /** Starts a node, and runs until its new copy has reached `offset`. */
  async copyUpTo(id: number, offset: number): Promise<void> {
    await this.cluster.restart(id);
    const { log } = await this.world.replica(id);
    await this.cluster.until(
      () => this.reasons.length > 0 && !isSettingAside(log) && log.logEndOffset >= offset,
      'a copy',
    );
    assert.ok(!this.cluster.state(0).isr.includes(id));
  }

  view(id: number): string[] {
    return [...viewOfFiles(Object.fromEntries(this.world.files(id)))!.lines].sort();
  }

  strays(id: number): string[] {
    const names = Object.keys(this.cluster.disks.get(id)!.contents()).map((path) => path.split('/')[0]!);
    return [...new Set(names.filter((name) => name.startsWith(`${directory}.`)))];
  }

  logged(words: string) {
    return this.cluster.logger.lines.filter(({ message }) => message.includes(words));
  }

  /** Why replicas were replicated again. */
  get reasons(): string[] {
    return this.logged('is being replicated again').map(({ fields }) => (fields as { reason: string }).reason);
  }

  assertAgree(...ids: number[]): void {
    for (const id of ids.slice(1)) assert.deepEqual(this.view(id), this.view(ids[0]!), `node ${id}`);
  }
}

/** Node 3 has `deleted`, whose tombstone the others have purged. */
export async function missedTombstone(options?: Parameters<typeof History.start>[0]): Promise<History> {
  const history = await History.start(options);
  for (let count = 0; count < 20; count++) await history.world.write([`kept${count}`]);
  await history.world.write(['deleted']);
  await history.leave(3);
  await history.world.write(['-deleted']);
  await history.purge(1, 2);
  return history;
}
