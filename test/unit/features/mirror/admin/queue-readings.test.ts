import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { queuePositions } from '#features/mirror/admin/queue-positions.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';

/** What happens while the mirror reads a queue: a number of jobs arrives before the lag is read, or a request fails. */
type Disturbance = number | 'no end offset' | 'no lag';

/** A queue on Apache Kafka whose first 20 jobs are finished, and a mirror without ClusterAction. */
class MirroredQueue {
  startOffset = 0;
  finishedCount = 20;
  endOffset = 20;
  copy = -1;
  readingCount = 0;

  reset(offset: number): void {
    this.startOffset = offset;
    this.finishedCount = 0;
  }

  /** Returns the offset that the mirror copies. Each reading takes one of the disturbances. */
  async refresh(...disturbances: Disturbance[]): Promise<number> {
    const reported = [{ topic: 'q', partition: 0, offset: this.startOffset, metadata: '' }];
    const reading = { readsState: false, earlierOffset: () => this.copy };
    this.copy = (await queuePositions(this.source(disturbances), 'g', reported, reading))[0].offset;
    return this.copy;
  }

  private source(disturbances: Disturbance[]): Client {
    let disturbance: Disturbance = 0;
    const tryOffsets = async () => {
      this.readingCount++;
      disturbance = disturbances.shift() ?? 0;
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

const disturbance = fc.oneof(fc.nat(50), fc.constantFrom<Disturbance>(0, 'no end offset', 'no lag'));

test('a drained queue keeps its position if jobs or errors disturb up to four readings in a row', async () => {
  const property = fc.asyncProperty(fc.array(fc.array(disturbance, { maxLength: 4 })), async (refreshes) => {
    const queue = new MirroredQueue();
    assert.equal(await queue.refresh(), 20);
    for (const disturbances of refreshes) assert.equal(await queue.refresh(...disturbances), 20);
  });
  await fc.assert(property, { ...freshRuns(200), examples: [[[[3]]]] });
});

test('a reset is followed at once, however the readings are disturbed', async () => {
  const property = fc.asyncProperty(fc.nat(20), fc.array(disturbance), async (offset, disturbances) => {
    const queue = new MirroredQueue();
    await queue.refresh();
    queue.reset(offset);
    assert.equal(await queue.refresh(...disturbances), offset);
  });
  await fc.assert(property, { ...freshRuns(200), examples: [[0, Array(10).fill(20)]] });
});

test('jobs that are finished behind an unfinished one do not undo a reset', async () => {
  for (const offset of [0, 15]) {
    const queue = new MirroredQueue();
    await queue.refresh();
    queue.reset(offset);
    await queue.refresh(30);
    queue.finishedCount = 25;
    assert.equal(await queue.refresh(), offset);
  }
});

test('only a refresh that finds a lower position reads more than once', async () => {
  const queue = new MirroredQueue();
  const countReadings = async () => {
    queue.readingCount = 0;
    await queue.refresh();
    return queue.readingCount;
  };
  assert.deepEqual([await countReadings(), await countReadings()], [1, 1]);
  queue.reset(10);
  assert.deepEqual([await countReadings(), await countReadings()], [5, 1]);
});
