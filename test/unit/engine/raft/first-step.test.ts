/** What a replica does with its stored state when it starts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Raft, type RaftStart } from '#engine/raft/raft.ts';
import { defaultRaftTimings } from '#engine/raft/types.ts';
import { MemoryLog } from './memory-log.ts';
import { seededRandom, voterOf } from './raft-cluster.ts';

/** Starts node 1, whose log has one record of epoch 3. By default, it is the only voter. */
function started(stored: Partial<RaftStart> = {}, canBeVoter = true) {
  const { id, directoryId, endpoints } = voterOf(1);
  const log = new MemoryLog();
  log.append({
    baseOffset: 0,
    lastOffset: 0,
    epoch: 3,
    timestampMs: 0,
    control: null,
    bytes: new Uint8Array(0),
    crc: 0,
  });
  const raft = new Raft({
    options: { ...defaultRaftTimings, local: { id, directoryId }, endpoints, canBeVoter, bootstrapServers: 0 },
    log,
    random: seededRandom(1),
    state: { epoch: 3, leaderId: -1, voted: null },
    staticVoters: [voterOf(1)],
    votersInLog: [],
    kraftVersionsInLog: [],
    ...stored,
  });
  return { raft, effects: raft.step({ type: 'start' }, 0) };
}

test('the only voter leads a new epoch at once, but a broker with its ID does not', () => {
  for (const leaderId of [-1, 1]) {
    const state = { epoch: 3, leaderId, voted: null };
    const [controller, broker] = [true, false].map((canBeVoter) => started({ state }, canBeVoter).raft);
    assert.deepEqual([controller.roleName, controller.epoch], ['leader', 4]);
    assert.deepEqual([broker.roleName, broker.epoch], [leaderId === 1 ? 'resigned' : 'unattached', 3]);
  }
});

test('a replica whose log is ahead of its quorum state stores and announces the epoch of the log once', () => {
  const state = { epoch: 1, leaderId: 2, voted: null };
  const { effects } = started({ state, staticVoters: [voterOf(1), voterOf(2)] });
  assert.deepEqual(
    effects.filter(({ type }) => type === 'persist' || type === 'leader'),
    [
      { type: 'persist', state: { epoch: 3, leaderId: -1, voted: null } },
      { type: 'leader', leaderId: -1, epoch: 3 },
    ],
  );
});

test('a new leader writes the voters only if the log lacks them, or has its old endpoints', () => {
  const writtenWith = (offset: number, voter = voterOf(1)) => {
    const stored = { votersInLog: [{ offset, voters: [voter] }], kraftVersionsInLog: [{ offset, version: 1 }] };
    const { effects } = started({ ...stored, staticVoters: [] });
    return effects.flatMap((effect) =>
      effect.type === 'append-control' ? effect.records.map(({ kind }) => kind) : [],
    );
  };
  const all = ['leader-change', 'kraft-version', 'voters'];
  assert.deepEqual(writtenWith(-1), all);
  assert.deepEqual(writtenWith(0), ['leader-change']);
  assert.deepEqual(writtenWith(0, voterOf(1, 7)), all);
});
