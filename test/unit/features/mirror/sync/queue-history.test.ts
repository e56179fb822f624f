import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { QueueHistory } from '#features/mirror/sync/queue-history.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';

/** What happens while the mirror reads a queue: a number of jobs arrives before the lag is read, or a request fails. */
type Disturbance = number | 'no end offset' | 'no lag';

/** A queue on Apache Kafka whose first 20 jobs are finished, and a mirror without ClusterAction. */
class MirroredQueue {
  startOffset = 0;
  finishedCount = 20;
  endOffset = 20;
  isEmpty = true;
  copy = -1;
  private readonly history = new QueueHistory();

  reset(offset: number): void {
    this.startOffset = offset;
    this.finishedCount = 0;
  }

  /** Returns the offset that the mirror copies. */
  async refresh(disturbance: Disturbance = 0): Promise<number> {
    const reported = [{ topic: 'q', partition: 0, offset: this.startOffset, metadata: '' }];
    const state = { isEmpty: this.isEmpty, lastCopy: () => this.copy };
    this.copy = (await this.history.read(this.source(disturbance), 'g', reported, state))[0].offset;
    return this.copy;
  }

  private source(disturbance: Disturbance): Client {
    const tryOffsets = async () => {
      if (disturbance === 'no end offset') return [new KafkaError(errorCode.LEADER_NOT_AVAILABLE, 'q-0')];
      const offset = this.endOffset;
      if (typeof disturbance === 'number') this.endOffset += disturbance;
      return [{ offset }];
    };
    const call = async () => {
      const partition = {
        partitionIndex: 0,
        errorCode: disturbance === 'no lag' ? errorCode.COORDINATOR_LOAD_IN_PROGRESS : errorCode.NONE,
        startOffset: BigInt(this.startOffset),
        leaderEpoch: -1,
        lag: BigInt(this.endOffset - this.startOffset - this.finishedCount),
      };
      return { groups: [{ errorCode: errorCode.NONE, topics: [{ topicName: 'q', partitions: [partition] }] }] };
    };
    return { admin: { tryOffsets }, call } as unknown as Client;
  }
}

const disturbances = fc.array(fc.oneof(fc.nat(50), fc.constantFrom<Disturbance>(0, 'no end offset', 'no lag')), {
  minLength: 1,
});

test('a drained queue regains its position after any readings that jobs or errors have disturbed', async () => {
  const property = fc.asyncProperty(disturbances, async (all) => {
    const queue = new MirroredQueue();
    assert.equal(await queue.refresh(), 20);
    for (const each of all) assert.ok((await queue.refresh(each)) <= 20);
    assert.equal(await queue.refresh(), 20);
  });
  await fc.assert(property, { ...freshRuns(200), examples: [[[3]]] });
});

test('a reset is followed at once, however the readings are disturbed', async () => {
  const property = fc.asyncProperty(fc.nat(20), disturbances, async (offset, all) => {
    const queue = new MirroredQueue();
    await queue.refresh();
    queue.reset(offset);
    for (const each of [...all, 0]) assert.equal(await queue.refresh(each), offset);
  });
  await fc.assert(property, { ...freshRuns(200), examples: [[0, [20]]] });
});

for (const [offset, isWorkerSeen] of [
  [15, false],
  [0, true],
] as const) {
  test(`jobs that are finished behind an unfinished one do not undo a reset to ${offset}`, async () => {
    const queue = new MirroredQueue();
    await queue.refresh();
    queue.reset(offset);
    await queue.refresh(30);
    queue.isEmpty = !isWorkerSeen;
    queue.finishedCount = 25;
    assert.equal(await queue.refresh(), offset);
    queue.isEmpty = true;
    assert.equal(await queue.refresh(), offset);
  });
}
