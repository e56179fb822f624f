/**
 * Threads join, leave, crash and warm up, while appends fail or take too long and the coordinator changes. No task is
 * ever active on two members or twice on a process, and in the end each has its member and its standby.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inRole, type StreamsTask, type Tasks } from '#engine/groups/streams/tasks.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { StreamsThread } from '../../../../support/clients/streams-threads.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { lagging, StreamsWorld } from './streams-world.ts';

const sessionMs = 45_000;
const fencing: readonly unknown[] = [
  ...[errorCode.UNKNOWN_MEMBER_ID, errorCode.FENCED_MEMBER_EPOCH],
  ...[errorCode.FENCED_INSTANCE_ID, errorCode.GROUP_ID_NOT_FOUND],
];

class Run {
  readonly world = new StreamsWorld(7, 3);
  warmUps = 0;
  private readonly random: SeededRandom;
  /** Maps each thread to the time of its last heartbeat response. */
  private readonly threads = new Map<StreamsThread, number>();
  private readonly asking = new Set<StreamsThread>();
  /**
   * The standby and warm-up tasks that a thread was told to promote. As in Apache Kafka, the coordinator revokes such a
   * task without waiting if the thread still reports it in its old role.
   */
  private readonly promoted = new WeakMap<Tasks, Set<StreamsTask>>();
  private ids = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.world.isHolding = true;
    if (seed % 2 === 0) this.world.configs.clear();
  }

  step(): void {
    const { random, world } = this;
    const thread = [...this.threads.keys()][random.below(Math.max(this.threads.size, 1))];
    const what = random.below(100);
    if (thread === undefined || what < 3) this.join();
    else if (what < 5) this.stop(thread);
    else if (what < 45) this.heartbeat(thread, random.oneIn(4));
    else if (what < 50) world.commit(thread, 1_000_000n);
    else if (what < 57) world.pass(random.below(random.oneIn(5) ? 20_000 : 2000));
    else if (what === 57) world.restart(random.oneIn(2));
    else if (what === 58) world.configs.set('streams.num.standby.replicas', String(random.below(3)));
    else if (what === 59) world.configs.set('streams.num.warmup.replicas', String(random.below(4)));
    else if (world.held.length > 0) world.release(random.oneIn(15) ? errorCode.NOT_ENOUGH_REPLICAS : 0);
    this.check();
  }

  private join(): void {
    const { random } = this;
    const process = 'pqrs'[random.below(4)]!;
    const instanceId = random.oneIn(3) ? `${process}${random.below(2)}` : null;
    if (instanceId !== null && this.threads.keys().some(({ identity }) => identity.instanceId === instanceId)) return;
    this.threads.set(this.world.thread(`${process}${++this.ids}`, instanceId), this.world.nowMs);
  }

  private stop(thread: StreamsThread): void {
    const { identity } = thread;
    this.threads.delete(thread);
    const memberEpoch = identity.instanceId === null ? -1 : -2;
    if (!this.random.oneIn(3)) this.world.send(this.world.heartbeatOf({ ...identity, memberEpoch }), () => {});
  }

  private heartbeat(thread: StreamsThread, isWarm: boolean): void {
    const { world } = this;
    if (this.asking.has(thread)) return;
    this.asking.add(thread);
    if (isWarm || !this.random.oneIn(3)) thread.follow();
    const copies = [...inRole(thread.tasks, 'warmup'), ...inRole(thread.tasks, 'standby')];
    this.warmUps += inRole(thread.tasks, 'warmup').length;
    const sentMs = world.nowMs;
    world.send(
      world.heartbeatOf({ ...thread.heartbeat(), ...lagging(isWarm ? 0 : 50_000, ...copies) }),
      ({ response }) => {
        this.asking.delete(thread);
        if (!this.threads.has(thread)) return;
        if (response.errorCode === undefined) {
          thread.hear(response);
          this.notePromotions(thread);
          this.threads.set(thread, sentMs);
        } else if (fencing.includes(response.errorCode)) thread.loseAll();
      },
    );
  }

  private notePromotions({ tasks, told }: StreamsThread): void {
    const copies = inRole(told, 'active').filter((task) => (tasks.get(task) ?? 'active') !== 'active');
    this.promoted.set(tasks, new Set([...(this.promoted.get(tasks) ?? []), ...copies]));
  }

  private check(): void {
    const places = new Set<string>();
    for (const [{ tasks, settings }, heardMs] of this.threads) {
      for (const [task, role] of this.world.nowMs < heardMs + sessionMs ? tasks : []) {
        if (this.promoted.get(tasks)?.has(task)) continue;
        for (const place of [`${task} on ${settings.processId}`, ...(role === 'active' ? [task] : [])]) {
          assert.ok(!places.has(place), `${place} runs twice`);
          places.add(place);
        }
      }
    }
  }

  /** Runs to completion without further failures. */
  finish(): void {
    const { world } = this;
    while (this.threads.size === 0) this.join();
    for (let round = 0; round < 60; round++) {
      for (const thread of this.threads.keys()) {
        this.heartbeat(thread, true);
        while (world.held.length > 0) world.release();
        this.check();
      }
      world.pass(3000);
    }
    const threads = [...this.threads.keys()];
    const processes = new Set(threads.map(({ settings }) => settings.processId)).size;
    const standbys = 7 * Math.min(processes - 1, Number(world.configs.get('streams.num.standby.replicas') ?? 0));
    const counts = (['active', 'standby', 'warmup'] as const).map(
      (role) => threads.flatMap(({ tasks }) => inRole(tasks, role)).length,
    );
    assert.deepEqual(counts, [10, standbys, 0]);
    const plain = () =>
      world
        .describe()
        .members?.map(({ taskOffsets, taskEndOffsets, ...member }) => member)
        .sort((a, b) => (a.memberId! < b.memberId! ? -1 : 1));
    const before = plain();
    world.restart(true);
    assert.deepEqual([world.describe().groupState, plain()], ['Stable', before]);
    world.isHolding = false;
    world.pass(sessionMs);
    world.call({ api: 'deleteGroups', groupIds: ['g'] });
    assert.equal(world.machine.usage.bytes, 0);
  }
}

test('no task runs twice, and every task eventually runs', () => {
  let warmUps = 0;
  for (const seed of freshSeeds(8)) {
    const run = new Run(seed);
    try {
      for (let step = 0; step < 800; step++) run.step();
      run.finish();
    } catch (cause) {
      throw new Error(`seed ${seed}`, { cause });
    }
    warmUps += run.warmUps;
  }
  assert.ok(warmUps > 0);
});
