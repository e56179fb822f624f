/** The lease on a simulated store, with lagging reads, lost and delayed writes, outages and paused commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { NoResponse } from '#client/errors.ts';
import type { ClaimStore, LeaseClaim } from '#features/common/lease/claims.ts';
import { decodeHolder, encodeHolder, hasExited, thisProcess } from '#features/common/lease/holder.ts';
import { Lease, LeaseLost, leaseExpiryMs } from '#features/common/lease/lease.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';

class World {
  nowMs = 1;
  /** Without a quorum, reads still work, as they do on a broker whose controller is down. */
  hasQuorum = true;
  isFaulty = false;
  /** The end of each command's pause. */
  readonly pausedUntilMs = new Map<string, number>();
  readonly random: SeededRandom;
  /** The claims after each write. */
  private readonly log: { atMs: number; claims: LeaseClaim[] }[] = [{ atMs: -Infinity, claims: [] }];
  private readonly timers: { atMs: number; fire: () => void }[] = [];

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  get claims(): LeaseClaim[] {
    return this.log.at(-1)!.claims;
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((fire) => {
      this.timers.push({ atMs: this.nowMs + ms, fire });
      signal?.addEventListener('abort', () => fire());
    });
  }

  async run(commands: readonly Promise<unknown>[]): Promise<void> {
    let isOver = false;
    const ended = Promise.allSettled(commands).then(() => {
      isOver = true;
    });
    for (await turn(); !isOver; await turn()) {
      const next = this.timers.sort((a, b) => a.atMs - b.atMs).shift()!;
      this.nowMs = next.atMs;
      assert.ok(this.nowMs < 3_600_000, 'all commands end');
      next.fire();
    }
    await ended;
    await Promise.all(commands);
  }

  hold(command: string, work: (lease: Lease) => Promise<void>, waitMs: number | null = Infinity): Promise<void> {
    const skewMs = this.random.below(1e7);
    const environment = {
      store: this.storeFor(command),
      nowMs: () => this.nowMs + skewMs,
      sleep: (ms: number, signal?: AbortSignal) => this.sleep(ms, signal),
      randomBelow: (bound: number) => this.random.below(bound),
      hasExited: () => false,
    };
    const holder = { command, host: 'a', pid: 1, pidNamespace: '' };
    return Lease.hold(environment, { holder, waitMs, signal: new AbortController().signal, say: () => {} }, work);
  }

  private storeFor(command: string): ClaimStore {
    const travel = () =>
      this.sleep(Math.max(this.random.below(40), (this.pausedUntilMs.get(command) ?? 0) - this.nowMs));
    const probe = async (): Promise<void> => {
      await travel();
      if (!this.hasQuorum) throw new NoResponse('timeout', 'no quorum');
    };
    return {
      probe,
      read: async () => {
        await travel();
        const lagMs = this.random.below(this.isFaulty ? 300 : 1);
        return this.log.findLast(({ atMs }) => atMs <= this.nowMs - lagMs)!.claims;
      },
      write: async (id, change) => {
        const apply = (): void => {
          const claim = { id, holder: null, renewal: null, ...this.claims.find((each) => each.id === id), ...change };
          const kept = claim.holder === null && claim.renewal === null ? [] : [claim];
          this.log.push({ atMs: this.nowMs, claims: [...this.claims.filter((each) => each.id !== id), ...kept] });
        };
        await probe();
        if (!this.isFaulty || !this.random.oneIn(20)) return apply();
        if (this.random.oneIn(2)) this.timers.push({ atMs: this.nowMs + this.random.below(50_000), fire: apply });
        throw new NoResponse('timeout', 'no response');
      },
    };
  }
}

test('once a command acquires the lease, no earlier holder can confirm it', async () => {
  let lostCount = 0;
  for (const seed of freshSeeds(40)) {
    const world = new World(seed);
    const { random } = world;
    world.isFaulty = true;
    const acquired: string[] = [];
    const command = (name: string) =>
      world.hold(name, async (lease) => {
        acquired.push(name);
        for (let step = random.below(4); step >= 0; step--) {
          // About as long as the expiry, so that the holder returns while another command takes over.
          if (random.oneIn(3)) world.pausedUntilMs.set(name, world.nowMs + leaseExpiryMs - 3000 + random.below(6000));
          await world.sleep(random.below(2000));
          const isLost = await lease.confirm().then(
            () => false,
            (error: unknown) => error instanceof LeaseLost || Promise.reject(error),
          );
          lostCount += Number(isLost);
          if (isLost) return;
          await world.sleep(random.below(5000));
          assert.equal(acquired.at(-1), name, `seed ${seed}`);
        }
      });
    await world.run(['a', 'b', 'c'].map(command));
    assert.deepEqual(acquired.toSorted(), ['a', 'b', 'c'], `seed ${seed}`);
  }
  assert.ok(lostCount > 0);
});

test('a command that does not wait fails if the lease holder is alive, and takes over if it is dead', async () => {
  const world = new World(1);
  let takenAtMs = 0;
  const first = world.hold('drain', async (lease) => {
    await assert.rejects(
      world.hold('balance', async () => assert.fail('it has begun'), null),
      /`millrace drain` \(process 1 on a\) holds the cluster's lease/,
    );
    const diedAtMs = world.nowMs;
    world.pausedUntilMs.set('drain', diedAtMs + 10 * leaseExpiryMs);
    await world.sleep(100);
    const note = async (): Promise<void> => {
      takenAtMs = world.nowMs;
    };
    await world.hold('balance', note, null);
    assert.equal(Math.floor((takenAtMs - diedAtMs) / leaseExpiryMs), 1);
    await assert.rejects(lease.confirm(), LeaseLost);
  });
  await world.run([first]);
  assert.deepEqual(world.claims, []);
});

test('the lease does not expire while the cluster accepts no writes', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const world = new World(seed);
    const events: string[] = [];
    const first = world.hold('restart', async (lease) => {
      await world.sleep(5000);
      world.hasQuorum = false;
      await world.sleep(3 * leaseExpiryMs);
      world.hasQuorum = true;
      await world.sleep(5000);
      await lease.confirm();
      events.push('first');
    });
    const second = world.sleep(2000).then(() => world.hold('other', async () => void events.push('second')));
    await world.run([first, second]);
    assert.deepEqual(events, ['first', 'second']);
  }
});

test('a lease holder is encoded as one list entry, and its exit is detected only on its own host', () => {
  const own = thisProcess('node add a,b=ü.properties');
  assert.doesNotMatch(encodeHolder(own), /[,\s]/);
  assert.deepEqual(decodeHolder(encodeHolder(own)), own);
  const unused = { ...own, pid: 2 ** 30 };
  assert.deepEqual([own, unused, { ...unused, pidNamespace: 'another' }].map(hasExited), [
    false,
    own.pidNamespace !== '',
    false,
  ]);
});
