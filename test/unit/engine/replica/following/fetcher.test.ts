import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fetcherWriteLimits } from '#engine/base/io-limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { LeaderRecords, ReplicationOutcome } from '#engine/replica/following/followed-log.ts';
import { Script, ScriptedLog, topicId } from './fetcher-script.ts';

test('an incremental fetch lists changed partitions, and forgets those that are no longer followed', () => {
  const script = new Script();
  const log = script.add(0);
  script.add(1);
  script.fetcher.changed();
  assert.equal(script.asked(), '0/0 0@10 1@10');
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 12n, records: new Uint8Array(4) });
  assert.deepEqual(log.done, ['append 4 hw 12']);
  assert.equal(script.asked(), '5/1 0@14');
  script.respond({ sessionId: 5, responses: [] });
  assert.equal(script.asked(), '5/2');
  script.fetcher.remove(1);
  script.respond({ sessionId: 5, responses: [] });
  assert.equal(script.asked(), '5/3 -1');
});

test('a replaced partition ignores the in-flight response, and is removed from the session and re-added', () => {
  const script = new Script();
  script.add(0);
  script.add(1);
  script.fetcher.changed();
  const log = script.add(0);
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 10n });
  assert.deepEqual(log.done, []);
  assert.deepEqual([script.asked(), script.maxWaitMs()], ['5/1 -0', 0]);
  script.respondToPartitions();
  assert.deepEqual([script.asked(), script.maxWaitMs()], ['5/2 0@10', 0]);
  script.respondToPartitions();
  assert.deepEqual([script.asked(), script.maxWaitMs()], ['5/3', 500]);
});

test('a partition in a failed log directory is no longer fetched, and an empty fetcher sends no request', () => {
  const script = new Script();
  const logs = [script.add(0), script.add(1)];
  script.fetcher.changed();
  logs[1]!.goOffline();
  script.respond({ sessionId: 5, responses: [] });
  assert.equal(script.asked(), '5/1 -1');
  logs[0]!.goOffline();
  script.respond({ sessionId: 5, responses: [] });
  assert.ok(script.isSilent());
  assert.equal(script.fetcher.size, 0);
});

test('a new fetch session starts after FETCH_SESSION_ID_NOT_FOUND or a lost request', () => {
  const script = new Script();
  script.add(0);
  script.fetcher.changed();
  script.respond({ sessionId: 5, responses: [] });
  script.respond({ errorCode: errorCode.FETCH_SESSION_ID_NOT_FOUND });
  assert.equal(script.asked(), '0/0 0@10');
  script.respond({ sessionId: 6, responses: [] });
  script.reply(null);
  assert.ok(script.isSilent());
  script.clock.advance(1000);
  assert.equal(script.asked(), '6/0 0@10');
});

test("a follower truncates on a diverging epoch, and lists the leader's offsets on OFFSET_OUT_OF_RANGE", () => {
  const script = new Script();
  const log = script.add(0);
  script.fetcher.changed();
  // The leader's high watermark does not apply to a log that has yet to be truncated (KAFKA-14704).
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 12n, divergingEpoch: { epoch: 2, endOffset: 7n } });
  assert.equal(script.asked(), '5/1 0@7');
  script.respondToPartitions({ partitionIndex: 0, errorCode: errorCode.OFFSET_OUT_OF_RANGE });
  script.respondToOffset(-1n, 30n);
  script.respondToOffset(-2n, 20n);
  assert.equal(script.asked(), '5/2 0@20');
  script.respondToPartitions({ partitionIndex: 0, errorCode: errorCode.OFFSET_OUT_OF_RANGE });
  script.respondToOffset(-1n, 15n);
  assert.equal(script.asked(), '5/3 0@15');
  assert.deepEqual(log.done, ['truncate 2 7', 'begin 20', 'truncate-to 15']);
});

test('the epoch of the last record is sent even after a response without records (KAFKA-15510)', () => {
  const script = new Script();
  const log = script.add(0);
  script.fetcher.changed();
  assert.deepEqual(script.lastEpochs(), [3]);
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 10n });
  assert.deepEqual(log.done, ['append 0 hw 10']);
  // A new session starts with a full fetch.
  script.respond({ errorCode: errorCode.FETCH_SESSION_ID_NOT_FOUND });
  assert.deepEqual(script.lastEpochs(), [3]);
});

test('a partition that the leader rejects backs off, and the others continue', () => {
  const script = new Script();
  script.add(0);
  script.add(1);
  script.fetcher.changed();
  script.respondToPartitions({ partitionIndex: 0, errorCode: errorCode.UNKNOWN_LEADER_EPOCH });
  assert.equal(script.asked(), '5/1 -0');
  script.clock.advance(1000);
  script.respond({ sessionId: 5, responses: [] });
  assert.equal(script.asked(), '5/2 0@10');
});

test('adding a partition interrupts the fetch in flight', () => {
  const script = new Script();
  script.add(0);
  script.fetcher.changed();
  script.fetcher.changed();
  assert.equal(script.interrupts, 0);
  script.add(1);
  script.fetcher.changed();
  assert.equal(script.interrupts, 1);
  assert.equal(script.asked(), '0/0 0@10 1@10');
});

test('a log that no longer accepts appends is not fetched', () => {
  const script = new Script();
  script.add(0).outcome = 'failed';
  script.fetcher.changed();
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 12n, records: new Uint8Array(4) });
  assert.ok(script.isSilent());
  assert.equal(script.fetcher.size, 0);
});

test('only throttled, out-of-sync partitions are omitted from fetches while the quota is exceeded', () => {
  const script = new Script();
  const log = script.add(0);
  log.isThrottled = true;
  script.add(1);
  script.quota.isOver = true;
  script.fetcher.changed();
  assert.equal(script.asked(), '0/0 1@10', 'its lag is unknown before the first response');
  script.fetcher.changed();
  assert.equal(script.interrupts, 0, 'nothing that may be asked for is new');
  script.quota.isOver = false;
  script.respond({ sessionId: 5, responses: [] });
  assert.equal(script.asked(), '5/1 0@10');
  script.quota.isOver = true;
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 30n, records: new Uint8Array(4) });
  assert.equal(script.asked(), '5/2 -0');
  assert.equal(script.quota.recordedBytes, 4);
  script.quota.isOver = false;
  script.respondToPartitions({ partitionIndex: 1, highWatermark: 14n, records: new Uint8Array(4) });
  assert.equal(script.asked(), '5/3 0@14 1@14');
  script.quota.isOver = true;
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 24n, records: new Uint8Array(10) });
  assert.equal(script.asked(), '5/4 0@24', 'what is in sync goes on');
  assert.equal(script.quota.recordedBytes, 14, 'and counts');
});

test('a replica in the ISR is not throttled, before its first response or while it lags', () => {
  const script = new Script();
  const log = Object.assign(new ScriptedLog(), { isThrottled: true });
  script.fetcher.add({ row: 0, topicId, topic: 'orders', partition: 0, leaderEpoch: 4, log, isInIsr: true });
  script.quota.isOver = true;
  script.fetcher.changed();
  assert.equal(script.asked(), '0/0 0@10');
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 30n, records: new Uint8Array(4) });
  assert.equal(script.asked(), '5/1 0@14');
});

test('if all partitions are throttled, they are checked again after the backoff', () => {
  const script = new Script();
  script.add(0).isThrottled = true;
  script.quota.isOver = true;
  script.fetcher.changed();
  assert.ok(script.isSilent());
  script.clock.advance(1000);
  assert.ok(script.isSilent());
  script.quota.isOver = false;
  script.clock.advance(1000);
  assert.equal(script.asked(), '0/0 0@10');
});

test('partitions that are added one by one do not delay replication of the earlier ones', () => {
  const script = new Script();
  script.add(0);
  script.fetcher.changed();
  for (let partition = 1; partition <= 50; partition++) {
    script.add(partition);
    script.fetcher.changed();
  }
  assert.equal(script.interrupts, 1);
  assert.equal(script.asked(), '0/0 0@10 1@10');
  script.respondToPartitions({ partitionIndex: 0 });
  assert.equal(script.asked().split(' ').length, 50, 'the next fetch names the others');
  script.add(51);
  script.fetcher.changed();
  assert.equal(script.interrupts, 2);
});

test('a leader that rejects very many partitions is logged with one line, once that persists', () => {
  const script = new Script();
  const partitions = Array.from({ length: 1000 }, (_, partition) => partition);
  for (const partition of partitions) script.add(partition);
  script.fetcher.pump();
  const refused = { errorCode: errorCode.NOT_LEADER_OR_FOLLOWER, highWatermark: -1n, records: null };
  for (let attempt = 0; attempt < 5; attempt++) {
    assert.deepEqual(script.logger.lines, []);
    script.respondToPartitions(...partitions.map((partitionIndex) => ({ partitionIndex, ...refused })));
    script.clock.advance(1000);
  }
  assert.deepEqual(
    script.logger.lines.map(({ fields }) => fields),
    [{ leader: 1, errorCode: 6, count: 1000, partitions: [0, 1, 2, 3, 4].map((partition) => `orders-${partition}`) }],
  );
});

const moved = { partitionIndex: 0, errorCode: errorCode.OFFSET_MOVED_TO_TIERED_STORAGE, logStartOffset: 5n };

test("a follower starts at its leader's local log start offset, while other partitions continue", () => {
  const script = new Script();
  const log = script.add(0);
  script.add(1);
  script.fetcher.changed();
  script.respondToPartitions(moved);
  script.respondToOffset(-4n, 100n, 3);
  // Epoch 3 begins exactly at the local start, and the leader never had epoch 2.
  script.respondToEpochEnd(2, 1, 100n);
  assert.deepEqual(log.done, ['behind the tier at 100 after epoch 1, from 5']);
  assert.equal(script.asked(), '5/1 -0');
  log.endTierStart('later');
  script.clock.advance(1000);
  script.respond({ sessionId: 5, responses: [] });
  script.respondToPartitions(moved);
  script.respondToOffset(-4n, 120n, 3);
  script.respondToEpochEnd(2, 1, 100n);
  assert.equal(log.done[1], 'behind the tier at 120 after epoch 3, from 5');
  log.endTierStart('ok');
  assert.match(script.asked(), / 0@120/);
});

test('an empty follower skips the tiered records if its leader knows the last tiered offset', () => {
  for (const isKnown of [true, false]) {
    const script = new Script();
    const log = script.add(0);
    log.skipsTieredRecords = true;
    script.fetcher.changed();
    script.respondToPartitions(moved);
    script.respondToOffset(-6n, isKnown ? 300n : -1n, 0);
    if (!isKnown) script.respondToOffset(-4n, 100n, 0);
    assert.deepEqual(log.done, [`behind the tier at ${isKnown ? 300 : 100} after epoch 0, from 5`]);
  }
});

/** Adds partitions whose logs count every access. */
function addCounted(script: Script, from: number, count: number, visits: { count: number }): void {
  const get = (log: ScriptedLog, key: keyof ScriptedLog): unknown => {
    visits.count += 1;
    return log[key];
  };
  for (let index = from; index < from + count; index++) script.add(index, new Proxy(new ScriptedLog(), { get }));
  script.fetcher.changed();
}

test('adding n partitions to a fetcher, or replacing them, visits O(n) entries', () => {
  const visitsPerPartition = (count: number, canInterruptFetch: boolean): number => {
    const script = new Script();
    script.canInterruptFetch = canInterruptFetch;
    const visits = { count: 0 };
    for (let added = 0; added < 2 * count; added += 2) {
      addCounted(script, added % count, 2, visits);
      script.respondToPartitions();
    }
    return visits.count / count;
  };
  for (const canInterruptFetch of [true, false]) {
    const [few, many] = [visitsPerPartition(500, canInterruptFetch), visitsPerPartition(5000, canInterruptFetch)];
    assert.ok(few > 0 && many <= few * 1.01, `${few} visits for each of 500 partitions, and ${many} for each of 5,000`);
  }
});

test('partitions count as stalled while their fetches keep failing, whatever the cause', () => {
  const failures: ((script: Script) => void)[] = [
    (script) => script.reply(null),
    (script) => script.respond({ errorCode: errorCode.UNKNOWN_SERVER_ERROR, responses: [] }),
    (script) => script.respondToPartitions({ partitionIndex: 0, errorCode: errorCode.MESSAGE_TOO_LARGE }),
  ];
  for (const fail of failures) {
    const script = new Script();
    script.add(0);
    script.fetcher.changed();
    for (let second = 0; second < 20; second++) {
      if (second < 10) assert.equal(script.fetcher.stalledCount(), 0);
      if (!script.isSilent()) fail(script);
      script.clock.advance(1000);
    }
    assert.equal(script.fetcher.stalledCount(), 1);
    assert.ok(script.logger.lines.filter(({ message }) => message.includes('from a leader failed')).length <= 1);
    if (!script.asked().includes('0@10')) script.respond({ sessionId: 5, responses: [] });
    script.respondToPartitions({ partitionIndex: 0, highWatermark: 10n });
    assert.equal(script.fetcher.stalledCount(), 0);
  }
});

/** A log whose appends end when the test says so. */
class StalledLog extends ScriptedLog {
  resume = (): void => {};

  override append(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void {
    const copy = { ...records };
    this.resume = () => super.append(copy, done);
  }
}

test('a partition whose write stalls leaves the session, and rejoins it with its new offset', () => {
  const script = new Script();
  const stalled = new StalledLog();
  script.add(0, stalled);
  script.add(1);
  script.fetcher.pump();
  const records = new Uint8Array(3);
  script.respondToPartitions({ partitionIndex: 0, records }, { partitionIndex: 1, records });
  assert.ok(script.isSilent());
  script.clock.advance(fetcherWriteLimits.waitMs);
  assert.deepEqual([script.asked(), script.keptResponses], ['5/1 1@13 -0', 1]);
  script.respondToPartitions({ partitionIndex: 1, records });
  assert.deepEqual([script.asked(), script.maxWaitMs()], ['5/2 1@16', fetcherWriteLimits.waitMs]);
  stalled.resume();
  script.respondToPartitions();
  assert.deepEqual([script.asked(), script.maxWaitMs(), script.keptResponses], ['5/3 0@13', 500, 0]);
});

test('a response in the arena is held until its last write has ended, also if that stalls or the fetcher closes', () => {
  const records = new Uint8Array(3);
  for (const event of ['nothing', 'stall', 'close']) {
    const script = new Script();
    script.takenResponses = 0;
    const slow = new StalledLog();
    script.add(0, slow);
    script.add(1);
    script.fetcher.pump();
    script.respondToPartitions({ partitionIndex: 1, records });
    assert.equal(script.takenResponses, 0);
    script.respondToPartitions({ partitionIndex: 0, records }, { partitionIndex: 1, records });
    if (event === 'close') script.fetcher.close();
    if (event === 'stall') {
      script.clock.advance(fetcherWriteLimits.waitMs);
      script.respondToPartitions({ partitionIndex: 1, records });
    }
    assert.deepEqual([script.takenResponses, script.keptResponses], [1, 0], event);
    slow.resume();
    assert.equal(script.takenResponses, 0, event);
  }
});

test('a fetcher keeps only a few responses for stalled writes, and then waits', () => {
  const script = new Script();
  const { stalledResponses, waitMs } = fetcherWriteLimits;
  const logs = Array.from({ length: stalledResponses + 2 }, () => new StalledLog());
  for (const [partition, log] of logs.entries()) script.add(partition, log);
  script.fetcher.pump();
  for (let partitionIndex = 0; partitionIndex <= stalledResponses; partitionIndex++) {
    script.respondToPartitions({ partitionIndex, records: new Uint8Array(3) });
    script.clock.advance(waitMs);
  }
  assert.deepEqual([script.isSilent(), script.keptResponses], [true, stalledResponses]);
  logs[0].resume();
  script.clock.advance(waitMs);
  assert.match(script.asked(), new RegExp(` 0@13 -${stalledResponses}$`));
});

test('doubtful records are fetched again at once, without sendfile until a copy of them has arrived', (t) => {
  const script = new Script();
  const [log] = [script.add(0), script.add(1)];
  const exposures: unknown[] = [];
  t.mock.method(log, 'append', (records: LeaderRecords, done: (outcome: ReplicationOutcome) => void) => {
    exposures.push(records.mayBeOverwritten);
    done(log.outcome);
  });
  const respond = (partitionIndex: number, outcome: ReplicationOutcome): boolean => {
    log.outcome = outcome;
    script.respondToPartitions({ partitionIndex, highWatermark: 10n, records: new Uint8Array(4) });
    return script.allowsSendfile();
  };
  script.fetcher.changed();
  assert.ok(script.allowsSendfile());
  assert.deepEqual([respond(0, 'doubtful'), script.asked()], [false, '5/1']);
  assert.deepEqual([respond(1, 'ok'), respond(0, 'ok'), respond(0, 'doubtful')], [false, true, false]);
  assert.deepEqual(exposures, [true, false, true]);
  log.outcome = 'ok';
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 11n });
  assert.ok(!script.allowsSendfile(), 'a response without records is no copy');
  script.fetcher.remove(0);
  assert.ok(respond(1, 'ok'), 'a partition that has left needs no copy');
});

test('a partition whose leader has sent a corrupt batch is fetched again after a backoff', () => {
  const script = new Script();
  const [log] = [script.add(0), script.add(1)];
  script.fetcher.pump();
  log.outcome = 'corrupt';
  script.respondToPartitions({ partitionIndex: 0, highWatermark: 10n, records: new Uint8Array(4) });
  assert.match(script.asked(), / -0$/);
  script.clock.advance(1000);
  script.respondToPartitions();
  assert.match(script.asked(), / 0@\d+$/);
});
