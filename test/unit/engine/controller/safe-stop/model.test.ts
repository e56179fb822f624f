/**
 * Checks the controller's permissions against a model that knows which processes run, in seeded histories of signals,
 * commands, crashes, failovers and slow replicas. A permission must be safe, and a safe stop must get its permission.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeedsOrMinutes } from '../../../../support/samples/seeds.ts';
import { brokers, combined, type NodeProcess, StopWorld, voters } from './world.ts';

const topologies = [
  combined(2, 3, 4),
  combined(2, 3, 4, 5, 6),
  [...voters(2, 3, 4), ...brokers(5, 6, 7)],
  [...combined(2, 3, 4), ...brokers(5, 6)],
  [...combined(2, 3), ...brokers(4)],
];
const stepMs = 250;

/** What has really happened to a process. */
interface Life {
  /** `leaving`: it has its permission, or does not ask for one. */
  state: 'starting' | 'serving' | 'asked' | 'leaving' | 'down';
  hasPermission: boolean;
  backSinceMs: number;
  /** When it, or a command, began to ask. */
  askingSinceMs: number | null;
  /** When it last asked for itself. */
  askedMs: number;
  isWantedByCommand: boolean;
  commandsPermissionEndMs: number;
  endMs: number;
}

class History {
  readonly outcomes = new Set<string>();
  private readonly random: SeededRandom;
  private readonly world: StopWorld;
  private readonly pauseMs: number;
  private readonly topics: { readonly name: string; readonly minimum: number }[] = [];
  private readonly lives = new Map<NodeProcess, Life>();
  /** Until then, the controller may still take a stopped node for running, or the reverse. */
  private unsettledUntilMs = 0;
  private hasQuorum = true;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.world = new StopWorld(topologies[seed % topologies.length]);
    this.pauseMs = seed % 2 === 0 ? 0 : 5000;
    for (const node of this.world.nodes) this.lives.set(node, { ...this.newLife(), state: 'serving', backSinceMs: 0 });
    const ids = this.world.nodes.filter(({ isBroker }) => isBroker).map(({ id }) => id);
    for (let count = this.random.below(4); count > 0; count--) {
      const [first, size] = [this.random.below(ids.length), this.pick([1, 2, 3, 3, 3])];
      const topic = { name: `t${count}`, minimum: 1 + this.random.below(2) };
      const replicas = Array.from({ length: size }, (_, at) => ids[(first + at) % ids.length]);
      const configs = { 'min.insync.replicas': String(topic.minimum) };
      assert.equal(this.world.cluster.createTopic(topic.name, [replicas], configs), 0);
      this.topics.push(topic);
    }
  }

  private newLife(): Life {
    const times = { backSinceMs: this.world.nowMs, askingSinceMs: null, commandsPermissionEndMs: -1, endMs: -1 };
    return {
      state: 'starting',
      hasPermission: false,
      askedMs: Number.NEGATIVE_INFINITY,
      isWantedByCommand: false,
      ...times,
    };
  }

  private pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)];
  }

  private life(node: NodeProcess): Life {
    return this.lives.get(node)!;
  }

  step(): void {
    const { world, random } = this;
    world.advance(stepMs);
    if (random.oneIn(12)) this.disturb(this.pick(world.nodes));
    if (random.oneIn(150)) for (const node of world.nodes) this.signal(node);
    if (random.oneIn(100)) this.failOver();
    const first = random.below(world.nodes.length);
    for (const node of [...world.nodes.slice(first), ...world.nodes.slice(0, first)]) this.run(node);
    for (const { name } of this.topics) if (random.oneIn(8)) this.changeIsr(name);
  }

  private disturb(node: NodeProcess): void {
    const [life, kind] = [this.life(node), this.random.below(8)];
    if (life.state === 'down' || life.state === 'starting') return;
    if (kind < 4) this.signal(node);
    else if (kind === 4) this.end(node);
    else if (kind === 5 && node.isVoter) this.world.registerController(node);
    else if (kind > 5 && life.state === 'serving') life.isWantedByCommand = true;
  }

  private signal(node: NodeProcess): void {
    if (this.life(node).state === 'serving') this.life(node).state = 'asked';
  }

  private run(node: NodeProcess): void {
    const { world, random } = this;
    const life = this.life(node);
    if (life.commandsPermissionEndMs >= 0 && world.nowMs > life.commandsPermissionEndMs) {
      Object.assign(life, { commandsPermissionEndMs: -1, askingSinceMs: null });
    }
    if (life.state === 'down') {
      if (random.oneIn(30) && world.start(node)) this.lives.set(node, this.newLife());
    } else if (life.state === 'starting') {
      if (!random.oneIn(4) || !world.unfence(node)) return;
      life.state = 'serving';
      if (node.isBroker) life.backSinceMs = world.nowMs;
    } else if (life.state === 'leaving') {
      if (random.oneIn(4)) this.end(node);
    } else if (!this.findLeader()) {
      // Nobody responds, so a node gives up.
      if (life.state === 'asked' && random.oneIn(30)) this.end(node);
    } else if (life.state === 'asked') this.askForItself(node, life);
    else if (life.isWantedByCommand) this.askByCommand(node, life);
  }

  /** Returns false while most voters are down. Their return begins a new epoch. */
  private findLeader(): boolean {
    const all = this.world.nodes.filter(({ isVoter }) => isVoter);
    const hadQuorum = this.hasQuorum;
    this.hasQuorum = 2 * all.filter(({ isRunning }) => isRunning).length > all.length;
    if (this.hasQuorum && !(hadQuorum && this.world.leader.isRunning)) this.failOver();
    return this.hasQuorum;
  }

  private end(node: NodeProcess): void {
    Object.assign(this.life(node), { state: 'down', endMs: this.world.nowMs });
    this.world.end(node);
    if (node === this.world.leader) this.failOver();
    this.unsettle();
  }

  private failOver(): void {
    const running = this.world.nodes.filter(({ isVoter, isRunning }) => isVoter && isRunning);
    if (running.length === 0) return;
    this.world.failOver(this.pick(running));
    for (const life of this.lives.values()) Object.assign(life, { commandsPermissionEndMs: -1, askingSinceMs: null });
    this.unsettle();
  }

  private unsettle(): void {
    this.unsettledUntilMs = this.world.nowMs + 10_000 + 2 * stepMs;
  }

  /** Mostly, a replica that serves catches up. */
  private changeIsr(topic: string): void {
    const { cluster } = this.world;
    const { replicas, isr, leader } = cluster.partition(topic);
    const id = this.pick(replicas);
    if (leader < 0 || id === leader || !this.world.node(leader).isRunning) return;
    if (!isr.includes(id) && this.world.node(id).isRunning) cluster.alterIsr(topic, 0, [...isr, id]);
    else if (isr.includes(id) && this.random.oneIn(6))
      cluster.alterIsr(
        topic,
        0,
        isr.filter((each) => each !== id),
      );
  }

  private askForItself(node: NodeProcess, life: Life): void {
    const { world } = this;
    const others = world.nodes.filter((other) => other !== node && other.isRunning && !this.countsAsDown(other));
    const areAllAsked = others.every((other) => this.life(other).state === 'asked');
    const isPausing = others.some((other) => this.msSinceReturn(other) < this.pauseMs);
    const [wasAllowed, isSafe, seemsSafe] = [
      this.countsAsDown(node),
      this.isSafe(node, false),
      this.isSafe(node, true),
    ];
    const hasAskedBefore = life.askingSinceMs !== null;
    const haveAllAsked = areAllAsked && others.every((other) => this.life(other).askedMs >= world.nowMs - stepMs);
    life.askedMs = world.nowMs;
    life.askingSinceMs ??= world.nowMs;
    const { mayStop, reason } = world.ask(node, this.pauseMs);
    this.outcomes.add(reason.replace(/\d+|\(.*/g, '').replace(/(because|in sync).*/, '$1'));
    const isLast = reason.startsWith('all remaining');
    if (!mayStop) {
      const isDue = hasAskedBefore && world.nowMs > this.unsettledUntilMs && ((isSafe && !isPausing) || haveAllAsked);
      assert.ok(!wasAllowed && !isDue, `node ${node.id} waits needlessly: ${reason}`);
      return;
    }
    assert.ok(wasAllowed || (isLast ? areAllAsked : seemsSafe && !isPausing), `node ${node.id} must wait: ${reason}`);
    for (const each of isLast ? [node, ...others] : [node]) this.life(each).hasPermission = true;
    // If the response is lost, the node asks again.
    if (!this.random.oneIn(5)) life.state = 'leaving';
  }

  private askByCommand(node: NodeProcess, life: Life): void {
    const { world } = this;
    const [isSafe, seemsSafe] = [this.isSafe(node, false), this.isSafe(node, true)];
    const isDue = isSafe && life.askingSinceMs !== null && world.nowMs > this.unsettledUntilMs;
    life.askingSinceMs ??= world.nowMs;
    const { mayStop, reason } = world.askFor(node.id);
    assert.ok(mayStop ? seemsSafe : !isDue, `a command got the wrong verdict about node ${node.id}: ${reason}`);
    // A command that asks again while it has a permission renews it.
    if (mayStop || world.nowMs <= life.commandsPermissionEndMs) life.commandsPermissionEndMs = world.nowMs + 60_000;
    // Commands take turns, so an earlier one has ended.
    for (const other of this.lives.values()) {
      if (other === life || other.commandsPermissionEndMs < 0) continue;
      Object.assign(other, { commandsPermissionEndMs: -1, askingSinceMs: null });
    }
    if (!mayStop) return;
    this.outcomes.add('command');
    life.isWantedByCommand = false;
    // Otherwise the stop command has failed.
    if (!this.random.oneIn(5)) this.signal(node);
  }

  private countsAsDown(node: NodeProcess): boolean {
    const { hasPermission, commandsPermissionEndMs } = this.life(node);
    return hasPermission || this.world.nowMs <= commandsPermissionEndMs;
  }

  private msSinceReturn(node: NodeProcess): number {
    const { state, backSinceMs } = this.life(node);
    return state === 'starting' && !node.isVoter ? Number.POSITIVE_INFINITY : this.world.nowMs - backSinceMs;
  }

  /** @param forgives whether a process that has crashed too recently to be noticed counts as running. */
  private isSafe(node: NodeProcess, forgives: boolean): boolean {
    const { world } = this;
    const { askingSinceMs } = this.life(node);
    const isUnnoticed = (other: NodeProcess): boolean =>
      forgives && this.life(other).endMs >= Math.max(askingSinceMs ?? world.nowMs, world.nowMs - 1500);
    const stays = (other: NodeProcess): boolean => other !== node && !this.countsAsDown(other);
    const all = world.nodes.filter(({ isVoter }) => isVoter);
    const left = all.filter((other) => stays(other) && (other.isRunning || isUnnoticed(other)));
    if (node.isVoter && all.length > 2 && 2 * left.length <= all.length) return false;
    return this.topics.every(({ name, minimum }) => {
      const { replicas, isr } = world.cluster.partition(name);
      if (!isr.includes(node.id)) return true;
      // If the writes cannot go on without this replica, the reads must.
      const needed = replicas.length > minimum ? minimum : Math.min(1, replicas.length - 1);
      return isr.filter((id) => stays(world.node(id))).length >= needed;
    });
  }
}

test('a node gets its permission only if its stop is safe or all nodes stop, and then it does get it', () => {
  const outcomes = new Set<string>();
  for (const seed of freshSeedsOrMinutes(10)) {
    const history = new History(seed);
    try {
      for (let step = 0; step < 1000; step++) history.step();
    } catch (cause) {
      throw new Error(`the history of seed ${seed} failed`, { cause });
    }
    for (const outcome of history.outcomes) outcomes.add(outcome);
  }
  assert.deepEqual([...outcomes].sort(), [
    'all remaining nodes were asked to stop',
    'command',
    'node  has been back for less than millrace.safe.shutdown.pause.ms',
    'the controller has allowed it already',
    'the quorum and min.insync.replicas hold without it',
    'the quorum needs it while controller  is down or lagging',
    'too few other replicas are in sync',
    'waiting cannot help, because',
  ]);
});
