import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BatchInfo, type RestorePoint, RestorePointFinder } from '#features/backup/restore/restore-point.ts';
import { TransactionOutcomes } from '#features/backup/restore/transactions.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';

type WrittenBatch = Omit<BatchInfo, 'nextOffset'> & { readonly transaction?: number };

const batch = (kind: BatchInfo['kind'], timeMs: number, producerEpoch = 0, producerId = 7n): WrittenBatch => {
  return { kind, timeMs, producerEpoch, producerId };
};

/** Each batch has one offset. */
function decide(logs: readonly (readonly WrittenBatch[])[], atMs: number) {
  const finders = logs.map((log) => {
    const hasTransactions = log.some(({ kind }) => kind !== 'plain');
    const finder = new RestorePointFinder(atMs, 0, new Map(), hasTransactions);
    for (const [offset, each] of log.entries()) if (!finder.take({ ...each, nextOffset: offset + 1 })) break;
    return finder;
  });
  const outcomes = new TransactionOutcomes(finders.flatMap((finder) => finder.evidence()));
  return { points: finders.map((finder) => finder.finish(outcomes)), isCertain: outcomes.isCertain(7n) };
}

const pointsAt = (logs: readonly (readonly WrittenBatch[])[], atMs: number): RestorePoint[] =>
  decide(logs, atMs).points;

const brief = (points: readonly RestorePoint[]): string[] =>
  points.map(({ endOffset, closings }) =>
    [endOffset, ...closings.map((each) => (each.isCommit ? 'commit' : 'abort'))].join(' '),
  );

test('a partition ends before its first batch with a later timestamp', () => {
  const log = [10, 20, 30, 15].map((timeMs) => batch('plain', timeMs));
  assert.deepEqual(
    [5, 10, 29, 30].flatMap((atMs) => brief(pointsAt([log], atMs))),
    ['0', '1', '2', '4'],
  );
});

test('a marker before the restore time keeps an earlier record with a future timestamp', () => {
  const log = [batch('plain', 9999), batch('data', 10), batch('commit', 20, 1), batch('plain', 40)];
  assert.deepEqual(brief(pointsAt([log], 30)), ['3']);
  assert.deepEqual(brief(pointsAt([log], 15)), ['0']);
});

for (const [protocol, step] of [
  ['with an epoch for each transaction', 1],
  ['with one epoch', 0],
] as const) {
  test(`${protocol}, a time between the markers of a transaction commits it everywhere`, () => {
    const first = [
      batch('data', 10),
      batch('commit', 20, step),
      batch('data', 30, step),
      batch('commit', 40, 2 * step),
    ];
    const second = [
      batch('data', 11),
      batch('commit', 22, step),
      batch('data', 31, step),
      batch('commit', 42, 2 * step),
    ];
    assert.deepEqual(brief(pointsAt([first, second], 19)), ['1 abort', '1 abort']);
    assert.deepEqual(brief(pointsAt([first, second], 21)), ['2', '1 commit']);
    assert.deepEqual(brief(pointsAt([first, second], 35)), ['3 abort', '3 abort']);
  });
}

test('without epoch bumps, a marker is matched with the nearest marker of another partition', () => {
  const logs = [0, 2].map((lateMs) =>
    [20, 40].flatMap((timeMs) => [batch('data', 1), batch('commit', timeMs + lateMs)]),
  );
  logs[0]![3] = batch('commit', 44);
  assert.deepEqual(brief(pointsAt(logs, 21)), ['3 abort', '1 commit']);
  assert.deepEqual(brief(pointsAt(logs, 30)), ['3 abort', '3 abort']);
});

test('without epoch bumps, a record with an old timestamp does not cause a partial commit', () => {
  const earlier = [batch('data', 5), batch('commit', 10)];
  const outcome = (...others: WrittenBatch[][]) => {
    const { points, isCertain } = decide([earlier, ...others], 400);
    return [...brief(points).slice(1), isCertain];
  };
  for (const [debitMs, creditMs] of [
    [700, 700],
    [700, 703],
    [703, 700],
  ] as const) {
    const debit = [batch('data', 9), batch('commit', debitMs)];
    assert.deepEqual(outcome(debit, [batch('data', 110), batch('commit', creditMs)]), ['1 abort', '1 abort', true]);
  }
  // These could also be late markers of the first transaction.
  const late = [batch('data', 9), batch('commit', 700)];
  assert.deepEqual(outcome(late), ['1 abort', false]);
  assert.deepEqual(outcome(late, [batch('data', 110), batch('commit', 900)]), ['1 abort', '1 abort', false]);
});

test("without epoch bumps, a transaction commits everywhere even if the producer's clock is ahead", () => {
  const logs = [20, 21].map((timeMs, index) => [batch('data', index === 0 ? 10 : 500), batch('commit', timeMs)]);
  assert.deepEqual(brief(pointsAt(logs, 20)), ['2', '1 commit']);
});

test('a transaction that is aborted in one partition is not committed in another', () => {
  const logs = [20, 22].map((timeMs) => [batch('data', 10), batch('abort', timeMs, 1)]);
  assert.deepEqual(brief(pointsAt(logs, 21)), ['2', '1 abort']);
});

/** Producers take turns writing and ending transactions. Each step and each marker takes a millisecond. */
function randomHistory(random: SeededRandom, hasOwnEpochs: boolean) {
  const logs: WrittenBatch[][] = [[], [], []];
  const commitsMs = new Map<number, number>();
  const producers = [1n, 2n, 3n].map((producerId, transaction) => {
    return {
      producerId,
      transaction,
      epoch: 0,
      partitions: new Set<number>(),
      ending: null as 'commit' | 'abort' | null,
    };
  });
  let [nowMs, transactionCount] = [0, producers.length];
  for (; nowMs < 150 || producers.some(({ ending }) => ending !== null); nowMs++) {
    const producer = producers[random.below(producers.length)]!;
    const { producerId, transaction, epoch, partitions } = producer;
    if (producer.ending === null && partitions.size > 0 && random.oneIn(3))
      producer.ending = random.oneIn(4) ? 'abort' : 'commit';
    if (producer.ending !== null) {
      const partition = [...partitions][random.below(partitions.size)]!;
      logs[partition]!.push(batch(producer.ending, nowMs, epoch + Number(hasOwnEpochs), producerId));
      if (producer.ending === 'commit' && !commitsMs.has(transaction)) commitsMs.set(transaction, nowMs);
      partitions.delete(partition);
      if (partitions.size > 0) continue;
      Object.assign(producer, { ending: null, epoch: epoch + Number(hasOwnEpochs), transaction: transactionCount++ });
      continue;
    }
    const partition = random.below(logs.length);
    // Producer clocks may be skewed, except with the old protocol, which relies on them.
    const timeMs = nowMs + (hasOwnEpochs && random.oneIn(10) ? random.below(60) - 30 : 0);
    if (random.oneIn(4)) logs[partition]!.push(batch('plain', timeMs, -1, -1n));
    else {
      logs[partition]!.push({ ...batch('data', timeMs, epoch, producerId), transaction });
      partitions.add(partition);
    }
  }
  return { logs, commitsMs, endMs: nowMs };
}

/** The transactional batches that a read_committed consumer receives. */
function committedIn(log: readonly WrittenBatch[], { endOffset, closings }: RestorePoint): WrittenBatch[] {
  const markers = closings.map(({ isCommit, producerId }) => batch(isCommit ? 'commit' : 'abort', 0, 0, producerId));
  let open: WrittenBatch[] = [];
  const committed: WrittenBatch[] = [];
  for (const each of [...log.slice(0, endOffset), ...markers]) {
    if (each.kind === 'data') open.push(each);
    if (each.kind === 'commit') committed.push(...open.filter(({ producerId }) => producerId === each.producerId));
    if (each.kind === 'commit' || each.kind === 'abort')
      open = open.filter(({ producerId }) => producerId !== each.producerId);
  }
  assert.deepEqual(open, [], 'no transaction stays open');
  return committed.sort((a, b) => log.indexOf(a) - log.indexOf(b));
}

for (const hasOwnEpochs of [true, false]) {
  test(`${hasOwnEpochs ? 'with' : 'without'} KIP-890, random histories restore exactly the committed records`, () => {
    for (const seed of freshSeeds(20)) {
      const { logs, commitsMs, endMs } = randomHistory(new SeededRandom(seed), hasOwnEpochs);
      for (let atMs = 0; atMs < endMs; atMs++) {
        const isInTime = ({ transaction }: WrittenBatch) => (commitsMs.get(transaction ?? -1) ?? endMs) <= atMs;
        for (const [index, each] of pointsAt(logs, atMs).entries()) {
          const log = logs[index]!;
          assert.deepEqual(
            committedIn(log, each),
            log.filter(isInTime),
            `seed ${seed}, time ${atMs}, partition ${index}`,
          );
        }
      }
    }
  });
}
