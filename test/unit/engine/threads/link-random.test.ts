import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Cancelable, Link, type LinkMessage, type Service } from '#engine/threads/link.ts';
import { LinkError } from '#engine/threads/link-error.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const firstSeed = Number(process.env.MILLRACE_SEED ?? 1);
const timeoutMs = 100;

/** Every request is a unique number, which its response repeats. */
const services: readonly Service<number, number>[] = [
  { name: 'echo' },
  { name: 'echo', timeoutMs },
  { name: 'echo', timeoutMs, isRetried: true },
];

interface Call {
  readonly service: Service<number, number>;
  readonly caller: Thread;
  readonly startedMs: number;
  handle?: Cancelable;
  outcome?: string;
  servedCount: number;
}

/** One start of a thread. Like a broadcast channel, its inbox gets only the messages that are sent while it lives. */
interface Thread {
  readonly link: Link;
  readonly inbox: LinkMessage[];
  /** The replies that it owes, by request. */
  readonly serving: Map<number, () => void>;
  isDead: boolean;
}

/** Two threads that call each other while they start late, hang, die and restart. */
class History {
  readonly calls: Call[] = [];
  private readonly clock = new SteppedClock();
  private readonly random: SeededRandom;
  private readonly threads: Thread[] = [];
  private startCount = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    for (const side of [0, 1]) this.start(side);
  }

  step(): void {
    const { random } = this;
    const side = random.below(2);
    const thread = this.threads[side];
    const choice = random.below(100);
    if (thread.isDead) {
      if (choice < 30) this.start(side);
    } else if (choice < 40) this.deliver(thread);
    else if (choice < 60) this.ask(thread);
    else if (choice < 75) this.pick([...thread.serving.values()])?.();
    else if (choice < 85) thread.link.open();
    else if (choice < 90) this.clock.advance(random.below(timeoutMs));
    else if (choice < 95) this.cancel(thread);
    else thread.isDead = true;
  }

  /** Lets both threads run until nothing is left to do. No time passes, so no timeout hides a lost request. */
  settle(): void {
    for (const side of [0, 1]) if (this.threads[side].isDead) this.start(side);
    for (const { link } of this.threads) link.open();
    while (this.threads.some(({ inbox, serving }) => inbox.length + serving.size > 0)) {
      for (const thread of this.threads) {
        this.deliver(thread);
        for (const reply of thread.serving.values()) reply();
      }
    }
  }

  private start(side: number): void {
    const send = (message: LinkMessage): boolean => {
      if (!thread.isDead) this.threads[1 - side].inbox.push(message);
      return true;
    };
    const link = new Link({ clock: this.clock, send, firstId: 10_000 * this.startCount++ });
    const thread: Thread = { link, inbox: [], serving: new Map(), isDead: false };
    link.serveCancelable(services[0], (request, reply) => {
      this.calls[request].servedCount += 1;
      thread.serving.set(request, () => thread.serving.delete(request) && reply(request));
      return () => thread.serving.delete(request);
    });
    this.threads[side] = thread;
  }

  private deliver({ link, inbox }: Thread): void {
    const message = inbox.shift();
    if (message !== undefined) link.receive(message);
  }

  private ask(caller: Thread): void {
    const call: Call = { service: this.pick(services)!, caller, startedMs: this.clock.monotonicMs(), servedCount: 0 };
    const request = this.calls.push(call) - 1;
    call.handle = caller.link.ask(call.service, request, (error, response) => {
      assert.equal(call.outcome, undefined, 'a request completes once, and not after it was canceled');
      if (error === null) assert.equal(response, request);
      else assert.ok(error instanceof LinkError && response === undefined);
      call.outcome = error === null ? 'response' : (error as LinkError).reason;
      const waitedMs = this.clock.monotonicMs() - call.startedMs;
      if (call.outcome === 'timeout') assert.equal(waitedMs, call.service.timeoutMs);
      else assert.ok(waitedMs <= (call.service.timeoutMs ?? waitedMs));
      // Callers often retry from their callback, while the link is still failing their other requests.
      if (call.outcome === 'died' && this.random.below(2) === 0) this.ask(caller);
    });
  }

  private cancel(thread: Thread): void {
    const call = this.pick(this.calls.filter(({ caller }) => caller === thread));
    if (call === undefined) return;
    call.handle!.cancel();
    call.outcome ??= 'canceled';
  }

  private pick<T>(items: readonly T[]): T | undefined {
    return items.length === 0 ? undefined : items[this.random.below(items.length)];
  }
}

test('in any history of deaths, hangs and restarts, a request gets its own response or one LinkError', (t) => {
  t.diagnostic(`MILLRACE_SEED=${firstSeed}`);
  const seen = new Set<string>();
  for (let seed = firstSeed; seed < firstSeed + 500; seed++) {
    const history = new History(seed);
    assert.doesNotThrow(() => {
      for (let step = 0; step < 300; step++) history.step();
      history.settle();
    }, `seed ${seed}`);
    for (const { service, caller, outcome, servedCount } of history.calls) {
      assert.ok(outcome !== undefined || caller.isDead, `seed ${seed}: a request never completed`);
      assert.ok(service.isRetried || servedCount <= 1, `seed ${seed}: a request was served twice`);
      assert.ok(outcome !== 'not-running' || servedCount === 0, `seed ${seed}: a request that was not sent was served`);
      if (outcome !== undefined) seen.add(service.isRetried ? `retried ${outcome}` : outcome);
    }
  }
  assert.deepEqual([...seen].sort(), [
    'canceled',
    'died',
    'not-running',
    'response',
    'retried canceled',
    'retried response',
    'retried timeout',
    'timeout',
  ]);
});
