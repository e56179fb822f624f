/** A power failure at any operation of a metadata log loses no committed record, and no epoch is led twice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import {
  configRecord,
  openNode,
  type TestNode,
  testVoter,
  until,
} from '../../../support/worlds/metadata-log-fixture.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

const voters = [testVoter()];
const appends = 12;

/** Runs operations one by one until the power fails. */
class Power {
  left: number;
  used = 0;
  #queue: (() => void)[] = [];

  constructor(operations: number) {
    this.left = operations;
  }

  readonly defer = (_operation: object, run: () => void): void => {
    this.#queue.push(run);
  };

  get isOff(): boolean {
    return this.left <= 0;
  }

  tick(): void {
    if (this.left <= 0) return;
    const run = this.#queue.shift();
    if (run === undefined) return;
    this.left--;
    this.used++;
    run();
  }
}

interface DurableState {
  committed: Map<string, string>;
  ledEpochs: Set<number>;
}

async function runUntilPowerLoss(
  disk: SimulatedDisk,
  power: Power,
  tag: string,
  promised: DurableState,
): Promise<void> {
  const opening = openNode(disk, {
    staticVoters: voters,
    segmentBytes: 600,
    snapshots: { maxBytesBetween: 400, retentionBytes: 800 },
  });
  let node: TestNode | null = null;
  void opening.then((opened) => {
    node = opened;
    opened.listener.onLeader = (epoch) => {
      assert.ok(!promised.ledEpochs.has(epoch), `epoch ${epoch} is led twice`);
      promised.ledEpochs.add(epoch);
    };
    return opened.driver.start();
  });
  let written = 0;
  for (let turns = 0; !power.isOff && turns < 400; turns++) {
    power.tick();
    await turn();
    if (node !== null) written += act(node, promised, tag, written);
  }
}

/** Acts as the driver's caller for one turn. @returns the number of appends. */
function act(
  { listener, driver, clock, failures }: TestNode,
  promised: DurableState,
  tag: string,
  written: number,
): number {
  clock.advance(1);
  assert.deepEqual(failures, []);
  if (listener.leads === null || !driver.isLeader()) return 0;
  for (const [name, value] of promised.committed) {
    assert.ok(Number(listener.committedState.get(name) ?? -1) >= Number(value), `${tag}: ${name} was ${value}`);
  }
  for (const [name, value] of listener.committedState) promised.committed.set(name, value);
  if (written >= appends || listener.overlay.length >= 3) return 0;
  const next = Math.max(0, ...[...listener.committedState.values()].map(Number)) + listener.overlay.length + 1;
  driver.append(listener.leads, [configRecord(`k${next % 5}`, String(next))]);
  return 1;
}

async function assertRecovers(disk: SimulatedDisk, promised: DurableState): Promise<void> {
  const node = await openNode(disk, { staticVoters: voters });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  assert.ok(!promised.ledEpochs.has(node.listener.leads!), 'an epoch is led twice');
  for (const [name, value] of promised.committed) {
    assert.ok(Number(node.listener.committedState.get(name) ?? -1) >= Number(value), `${name} was ${value}`);
  }
  node.driver.append(node.listener.leads!, [configRecord('after', '1')]);
  await until(node, () => node.listener.committedState.get('after') === '1');
  await node.driver.close();
}

test('a power failure at any operation, twice in a row, loses nothing that was committed', async () => {
  let committed = 0;
  let snapshots = 0;
  for (let failAt = 1; failAt <= 150; failAt++) {
    const random = new SeededRandom(failAt);
    const promised: DurableState = { committed: new Map(), ledEpochs: new Set() };
    const power = new Power(failAt);
    const disk = new SimulatedDisk({ defer: power.defer });
    await runUntilPowerLoss(disk, power, `first, power failure at ${failAt}`, promised);
    const again = new Power(1 + random.below(60));
    const second = disk.crash({ random }, { defer: again.defer });
    await runUntilPowerLoss(second, again, `second, power failure at ${failAt}`, promised);
    const last = second.crash({ random });
    await assertRecovers(last, promised);
    committed += promised.committed.size;
    if (Object.keys(last.contents()).some((name) => name.endsWith('.checkpoint'))) snapshots++;
  }
  assert.ok(committed > 300 && snapshots > 30, `${committed} values, ${snapshots} runs with snapshots`);
});
