import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noUncleanEpochs, type UncleanEpochs } from '#engine/log/manifest/manifest.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { ForkCheck, maxFailedAttempts } from '#engine/replica/comparing/fork-check.ts';
import type { PeerLogs } from '#engine/replica/comparing/peer-logs.ts';
import type { FollowedPartition } from '#engine/replica/following/follower.ts';
import { type ComparisonStep, SourceComparison } from '#engine/replica/recovery/source-comparison.ts';

function comparison(peers: object, follower: object, step: ComparisonStep): SourceComparison {
  return new SourceComparison(peers as PeerLogs, { node: 1, role: 'leader' }, follower as FollowedPartition, [step]);
}

test("a follower without a fork is truncated only to drop an empty epoch above its leader's", async (t) => {
  t.mock.method(ForkCheck.prototype, 'run', async () => ({ kind: 'none' }));
  const truncationsWith = async (lastEpoch: number) => {
    const offsets: number[] = [];
    const truncateToOffset: FollowedPartition['truncateToOffset'] = (offset, done) => {
      offsets.push(offset);
      done('ok');
    };
    const partition = { log: { evidence: { uncleanEpochs: noUncleanEpochs } } };
    const follower = { partition, isCurrent: true, leaderEpoch: 4, lastEpoch, endOffset: 10, truncateToOffset };
    assert.ok(await comparison({}, follower, 'forks').untilAgreed());
    return offsets;
  };
  assert.deepEqual([await truncationsWith(4), await truncationsWith(5)], [[], [10]]);
});

/** A follower in epoch 4 asks a leader whose disk fails the first requests, and which has no unclean epoch. */
async function adoptAfter(failureCount: number, maxPauses = Number.POSITIVE_INFINITY) {
  const counts = { requests: 0, pauses: 0 };
  const evidence = {
    uncleanEpochs: noUncleanEpochs,
    setUncleanEpochs: (epochs: UncleanEpochs, done: (error: null) => void) => {
      evidence.uncleanEpochs = epochs;
      done(null);
    },
  };
  const schedule = (_delayMs: number, fire: () => void): void => {
    assert.ok(counts.pauses < maxFailedAttempts, 'the follower retries for ever');
    follower.isCurrent = ++counts.pauses < maxPauses;
    fire();
  };
  const partition = { log: { evidence }, host: { clock: { schedule } } };
  const follower = { partition, isCurrent: true, leaderEpoch: 4, endOffset: 10 };
  const latestOf = async () =>
    ++counts.requests <= failureCount
      ? { code: errorCode.KAFKA_STORAGE_ERROR, offset: -1 }
      : { code: errorCode.NONE, offset: 10, uncleanEpochs: noUncleanEpochs };
  const mayFetch = await comparison({ latestOf }, follower, 'epochs').untilAgreed();
  return { mayFetch, unclean: evidence.uncleanEpochs.unclean, ...counts };
}

test("a follower takes its leader's epoch for unclean only once the leader's failure has outlasted all retries", async () => {
  const retried = { mayFetch: true, requests: maxFailedAttempts + 1, pauses: maxFailedAttempts };
  assert.deepEqual(await adoptAfter(maxFailedAttempts), { ...retried, unclean: noUncleanEpochs.unclean });
  assert.deepEqual(await adoptAfter(maxFailedAttempts + 1), { ...retried, unclean: 4 });
});

test('a follower stops asking for the unclean epochs once it has another leader', async () => {
  assert.deepEqual(await adoptAfter(5, 2), {
    mayFetch: false,
    unclean: noUncleanEpochs.unclean,
    requests: 2,
    pauses: 2,
  });
});

test('an empty log begins again only if the partition may have gone on below its start offset', async () => {
  const beginsOf = async (own: object, rest: object = {}, knowsUncleanEpochs = true, starts = [-1, 2, 2]) => {
    const offsets: number[] = [];
    const log = { evidence: { uncleanEpochs: { unclean: 4 } }, logStartOffset: 9, logEndOffset: 9, ...own };
    const host = { clock: { schedule: (_delayMs: number, fire: () => void) => fire() } };
    const beginAt: FollowedPartition['beginAt'] = (offset, done) => done(offsets.push(offset) === 1 ? 'later' : 'ok');
    const partition = { log, host, logConfig: { isTiered: false }, ...rest };
    const follower = { partition, isCurrent: true, knowsUncleanEpochs, beginAt };
    const { evidence } = log;
    log.evidence = { uncleanEpochs: { unclean: 3 } };
    const compared = comparison({ startOf: async () => starts.shift() }, follower, 'start');
    log.evidence = evidence;
    assert.ok(await compared.untilAgreed());
    return offsets;
  };
  assert.deepEqual(await beginsOf({}), [2, 2]);
  assert.deepEqual(await beginsOf({}, {}, true, [9]), [], 'the leader starts there too');
  for (const own of [
    { logEndOffset: 10 },
    { logStartOffset: 0, logEndOffset: 0 },
    { evidence: { uncleanEpochs: { unclean: 3 } } },
  ])
    assert.deepEqual(await beginsOf(own), []);
  for (const rest of [{ logConfig: { isTiered: true } }, { mirror: {} }])
    assert.deepEqual(await beginsOf({}, rest), []);
  assert.deepEqual(await beginsOf({}, {}, false), []);
});
