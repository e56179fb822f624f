import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import type { StateResult, StateStep } from '#engine/protocol/share-state.ts';
import { ShareStateMachine } from '#engine/share/coordinator/machine.ts';
import { decodeStateRecord, encodeStateRecord, type StateRecord } from '#engine/share/coordinator/records.ts';
import { idOf } from '../../../../support/clients/fake-group-topics.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';

const config = { updatesPerSnapshot: 3, writeTimeoutMs: 5000, pruneIntervalMs: 60_000, coldIntervalMs: 100_000 };
const topicId = idOf('a');
const keyOf = (partition: number) => ({ groupId: 'g', topicId, partition });
const initialize = (partition: number, stateEpoch = 1): StateStep => ({
  op: 'initialize',
  key: keyOf(partition),
  stateEpoch,
  startOffset: 0,
});
const read = (partition: number, leaderEpoch = 0): StateStep => ({ op: 'read', key: keyOf(partition), leaderEpoch });

function accept(partition: number, offset: number, startOffset = -1): StateStep {
  const stateBatches = [{ firstOffset: offset, lastOffset: offset, deliveryState: 2, deliveryCount: 1 }];
  const change = { stateEpoch: 1, leaderEpoch: 0, startOffset, deliveryCompleteCount: 1, stateBatches };
  return { op: 'write', key: keyOf(partition), change };
}

/** A state machine with a log whose appends the test completes. */
class Host {
  readonly log: StateRecord[] = [];
  readonly responses = new Map<number, readonly StateResult[]>();
  logStart = 0;
  partitions = 8;
  appending: readonly StateRecord[] | null = null;
  now = { monotonicMs: 0, wallMs: 1_000_000 };
  machine = this.load();
  private calls = 0;

  /** Loads a new state machine from the log. `tailFrom` is the high watermark, if that is below the log end offset. */
  load(tailFrom = -1): ShareStateMachine {
    const machine = new ShareStateMachine({
      logger: new MemoryLogger(),
      config,
      partitionCount: () => this.partitions,
      written: () => {},
    });
    for (let offset = this.logStart; offset < this.log.length; offset++) {
      if (offset === tailFrom) machine.beginTail();
      const { key, value } = encodeStateRecord(this.log[offset]);
      machine.replay(decodeStateRecord(key, value)!, offset);
    }
    machine.loaded(this.now);
    return machine;
  }

  /** Returns a function that yields the response's error codes once it has arrived. */
  call(...steps: StateStep[]): () => number[] | undefined {
    const waiter = ++this.calls;
    this.machine.call(steps, waiter, this.now);
    this.settle();
    return () => this.responses.get(waiter)?.map((result) => result.errorCode);
  }

  end(code = 0): void {
    const [records, baseOffset] = [this.appending!, this.log.length];
    this.appending = null;
    if (code === 0) this.log.push(...records);
    this.machine.appended(0, code, baseOffset, this.now);
    this.settle();
  }

  run(...steps: StateStep[]): void {
    this.call(...steps);
    while (this.appending !== null) this.end();
  }

  pass(ms: number): void {
    this.now = { monotonicMs: this.now.monotonicMs + ms, wallMs: this.now.wallMs + ms };
    this.machine.advance(this.now);
    this.settle();
  }

  settle(): void {
    for (const effect of this.machine.takeEffects()) {
      if (effect.kind === 'response') this.responses.set(effect.waiter, effect.reply);
      else if (effect.kind === 'send') this.logStart = effect.message.before;
      else {
        assert.equal(this.appending, null, 'one batch at a time');
        this.appending = effect.records;
      }
    }
  }
}

test('operations that arrive during an append are batched, and get responses only after the commit', () => {
  const host = new Host();
  const first = host.call(initialize(0));
  const later = [host.call(read(0)), host.call(accept(0, 1)), host.call(accept(0, 2), read(0))];
  assert.deepEqual([first(), later[0]()], [undefined, undefined]);
  host.end();
  assert.deepEqual([first(), ...later.map((codes) => codes())], [[0], [0], undefined, undefined]);
  assert.equal(host.appending?.length, 2);
  host.end();
  assert.deepEqual(host.responses.get(4)![1].stateBatches, [
    { firstOffset: 1, lastOffset: 2, deliveryState: 2, deliveryCount: 1 },
  ]);
});

test('a failed append changes no state, but an append that completes after its timeout takes effect', () => {
  const host = new Host();
  const failed = host.call(initialize(0), read(0));
  host.end(errorCode.NOT_ENOUGH_REPLICAS);
  const unavailable = errorCode.COORDINATOR_NOT_AVAILABLE;
  assert.deepEqual([failed(), host.call(read(0))()], [[unavailable, unavailable], [errorCode.INVALID_REQUEST]]);
  const late = [host.call(initialize(0)), host.call(initialize(1))];
  host.pass(config.writeTimeoutMs);
  assert.deepEqual(
    [...late, host.call(read(0))].map((codes) => codes()),
    [[unavailable], [unavailable], [unavailable]],
  );
  host.end();
  assert.deepEqual(host.call(read(0), read(1))(), [0, errorCode.INVALID_REQUEST]);
});

test('an oversized batch is split, and only an individually oversized record fails', () => {
  const host = new Host();
  const codes = host.call(initialize(0), initialize(1), initialize(2), initialize(3));
  while (host.appending !== null)
    host.end(host.appending.some(({ key }) => key.partition === 2) ? errorCode.MESSAGE_TOO_LARGE : 0);
  assert.deepEqual(codes(), [0, 0, errorCode.UNKNOWN_SERVER_ERROR, 0]);
});

test('calls wait until the loaded log tail is committed, and get NOT_COORDINATOR after an unload', () => {
  const host = new Host();
  host.run(initialize(0), accept(0, 1));
  host.machine = host.load(1);
  const waiting = host.call(read(0));
  assert.equal(waiting(), undefined);
  host.machine.tailCommitted(host.now);
  const lost = [host.call(accept(0, 2)), host.call(read(0))];
  host.machine.unload(host.now);
  host.settle();
  assert.deepEqual(
    [waiting(), ...lost.map((codes) => codes())],
    [[0], [errorCode.NOT_COORDINATOR], [errorCode.NOT_COORDINATOR]],
  );
});

test("a cold share partition is snapshotted once to allow pruning, and a deleted topic's state is removed", () => {
  const host = new Host();
  host.run(initialize(0), initialize(1));
  for (let offset = 0; offset < 8; offset++) host.run(accept(1, offset));
  host.pass(config.pruneIntervalMs);
  assert.equal(host.logStart, 0);
  host.pass(config.coldIntervalMs);
  host.end();
  host.pass(config.coldIntervalMs);
  assert.deepEqual([host.logStart, host.log.length, host.appending], [10, 12, null]);
  host.partitions = 0;
  host.pass(config.coldIntervalMs);
  host.end();
  host.pass(config.pruneIntervalMs);
  assert.deepEqual([host.machine.states.size, host.logStart], [0, 13]);
});

test('a share partition with too many batches for one snapshot is refused', () => {
  const host = new Host();
  host.run(initialize(0));
  const stateBatches = Array.from({ length: 40_001 }, (_, at) => ({
    firstOffset: 2 * at,
    lastOffset: 2 * at,
    deliveryState: 2,
    deliveryCount: 1,
  }));
  const change = { stateEpoch: 1, leaderEpoch: 0, startOffset: 0, deliveryCompleteCount: 0, stateBatches };
  assert.deepEqual(host.call({ op: 'write', key: keyOf(0), change })(), [errorCode.INVALID_REQUEST]);
});

const seed = Number(process.env.MILLRACE_SEED ?? 1);
test(`replaying the log after failures and pruning restores the same state; MILLRACE_SEED=${seed}`, () => {
  const random = new SeededRandom(seed);
  const host = new Host();
  const values = ({ states }: ShareStateMachine) => new Map(states.entries().map(([id, { value }]) => [id, value]));
  for (let step = 0; step < 3000; step++) {
    const partition = random.below(4);
    if (random.oneIn(30)) host.call(initialize(partition));
    else if (random.oneIn(60)) host.call({ op: 'delete', key: keyOf(partition) });
    else host.call(accept(partition, (step >> 3) + random.below(20), random.oneIn(4) ? step >> 3 : -1));
    if (random.oneIn(10)) host.pass(random.below(50_000));
    if (host.appending !== null && random.oneIn(2)) host.end(random.oneIn(8) ? errorCode.NOT_ENOUGH_REPLICAS : 0);
    if (random.oneIn(20)) assert.deepEqual(values(host.load()), values(host.machine));
  }
  assert.ok(host.logStart > host.log.length / 2);
});

test(`a corrupt record is either decoded or rejected with a ProtocolError; MILLRACE_SEED=${seed}`, () => {
  const random = new SeededRandom(seed);
  const host = new Host();
  host.run(initialize(0), accept(0, 1), accept(0, 3), accept(0, 5), accept(0, 7));
  let refused = 0;
  for (let round = 0; round < 2000; round++) {
    const encoded = encodeStateRecord(host.log[random.below(host.log.length)]);
    const [key, value] = [encoded.key.slice(), encoded.value!.slice()];
    const damaged = random.oneIn(3) ? key : value;
    damaged[random.below(damaged.length)] = random.below(256);
    try {
      const record = decodeStateRecord(
        key,
        value.subarray(0, random.oneIn(4) ? random.below(value.length) : undefined),
      );
      if (record !== null) encodeStateRecord(record);
    } catch (error) {
      assert.ok(error instanceof ProtocolError, String(error));
      refused += 1;
    }
  }
  assert.ok(refused > 0);
});
