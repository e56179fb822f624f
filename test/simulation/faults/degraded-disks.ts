/**
 * Fills up or hangs the disks of one, two or all brokers in turn. No node may exit, and the usual invariants must hold.
 * If a single disk is the only fault, its replicas must leave their ISRs before it recovers.
 */
import assert from 'node:assert/strict';
import { isUnwritable } from '#engine/base/directory-health.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { reserveBytes } from '../cluster/monitor-directory.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { Setup } from '../cluster/setup.ts';
import { topicOf } from '../workload/records.ts';

export const sickDiskPaths = [
  'a disk is found full',
  'a disk is found hung',
  'several disks are sick',
  'healthy replicas have taken over',
] as const;

const takeOverMs = 2_000;
/** The active controller may have to be replaced first, and the broker has to find the new one. */
const takeOverWithMetadataMs = 9_000;

export function withDegradedDisks(setup: Setup, random: SeededRandom): Setup {
  const faultsMs = Math.max(setup.faultsMs, 14_000);
  if (random.oneIn(2) || setup.handoffs !== undefined) {
    const handoffs = setup.handoffs && { handoffs: { ...setup.handoffs, isFaultless: false } };
    return { ...setup, ...handoffs, faultsMs, disks: { areOnlyFault: false } };
  }
  return {
    ...setup,
    faultsMs,
    disks: { areOnlyFault: true },
    disk: { ...setup.disk, replicaMs: 0 },
    moveLeadersEveryMs: 0,
    changeVotersEveryMs: 0,
    properties: new Map([...setup.properties, ['replica.lag.time.max.ms', '30000']]),
  };
}

export class DegradedDisks {
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;

  constructor(cluster: Cluster, random: SeededRandom) {
    this.cluster = cluster;
    this.random = random;
  }

  start(): void {
    this.later(500 + this.random.below(1_500), () => {
      const { setup, isSettled, brokers } = this.cluster;
      if (!setup.disks!.areOnlyFault) this.degrade(false);
      else if (isSettled && brokers.every(({ disk }) => !isUnwritable(disk.health!.condition))) this.degrade(true);
      else this.start();
    });
  }

  private degrade(isOnlyFault: boolean): void {
    const { random } = this;
    const { brokers, world, setup } = this.cluster;
    const first = pick(random, brokers);
    const others = brokers.filter((node) => node !== first);
    const victims = [first, ...pick(random, [[], [], [pick(random, others)], others])];
    const includesMetadata = random.oneIn(3) && setup.firstVoters.length >= 3;
    if (victims.length > 1) world.coverage.count('several disks are sick');
    for (const { id, disk } of victims) {
      this.later(random.below(800), () => {
        const hangs = random.oneIn(2);
        world.trace.note(`${id}: the disk ${hangs ? 'hangs' : 'fills up'}`);
        if (hangs) disk.hang(includesMetadata);
        else disk.fillUp(pick(random, [0.4, 0.5, 1]) * reserveBytes + random.below(2_000));
      });
    }
    this.later(2_500, () => {
      const { health } = first.disk;
      const isFound = health !== undefined && isUnwritable(health.condition);
      if (isFound) world.coverage.count(`a disk is found ${health.isHung ? 'hung' : 'full'}`);
      const isChecked = isOnlyFault && isFound && victims.length === 1;
      this.later(isChecked && includesMetadata ? takeOverWithMetadataMs : takeOverMs, () => {
        if (isChecked && isUnwritable(health.condition)) this.checkReplaced(first);
        world.trace.note('the disks recover');
        for (const { disk } of victims) disk.relieve();
        this.start();
      });
    });
  }

  private checkReplaced({ id }: SimulatedNode): void {
    const image = this.cluster.leadersImage;
    assert.ok(image !== undefined, 'one sick disk must not stop the quorum');
    const block = image.committed.partitions(topicOf(image)!)!;
    for (let index = 0; index < block.count; index++) {
      const { leader, isr } = block.get(index)!;
      assert.ok(leader >= 0 && !isr.includes(id), `partition ${index} still depends on the disk of ${id}: ISR ${isr}`);
    }
    this.cluster.world.coverage.count('healthy replicas have taken over');
  }

  private later(delayMs: number, act: () => void): void {
    const { world } = this.cluster;
    world.scheduler.after(delayMs, () => {
      if (!world.isCalm) act();
    });
  }
}
