import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Setup } from '../cluster/setup.ts';
import { durabilityFaults } from '../durability/faults.ts';
import { beginFault, type FaultKind, faultKinds } from './kinds.ts';

/** One fault of a run. `pick` seeds the choice of its target at injection time. */
export interface Fault {
  readonly number: number;
  readonly kind: FaultKind;
  readonly atMs: number;
  readonly durationMs: number;
  readonly pick: number;
}

/** The whole plan is drawn before the run, so that omitting one fault does not change the others. */
export function drawPlan(random: SeededRandom, setup: Setup): Fault[] {
  // Each run uses a random subset of the fault kinds, which also exercises rare combinations of just a few.
  const drawn = faultKinds.filter(() => random.oneIn(2));
  const kinds = setup.dataPartitions > 0 ? boundedLoss(drawn, setup, random) : drawn;
  if (kinds.length === 0) return [];
  const meanGapMs = 300 + random.below(2_000);
  const faults: Fault[] = [];
  const { timeScale } = setup;
  let atMs = 200 + timeScale * random.below(3_000);
  while (atMs < setup.faultsMs) {
    const kind = kinds[random.below(kinds.length)]!;
    const durationMs = timeScale * (random.oneIn(3) ? random.below(6_000) : random.below(1_500));
    faults.push({ number: faults.length, kind, atMs, durationMs, pick: random.below(2 ** 30) });
    atMs += timeScale * random.below(2 * meanGapMs);
  }
  return faults;
}

const outages = Object.keys(durabilityFaults) as readonly FaultKind[];
const powerFailures: readonly FaultKind[] = ['power failure of all', 'power failure'];
/** Faults that end a process but preserve its unflushed data. */
const endings: readonly FaultKind[] = ['kill', 'stop', 'disk full', 'disk error'];

/**
 * Durable topics survive every fault. With write caching and min.insync.replicas=2, one replica at a time may lose
 * unflushed data, provided that no other fails meanwhile (KIP-966). A damaged replica is that one already.
 */
function boundedLoss(kinds: readonly FaultKind[], setup: Setup, random: SeededRandom): readonly FaultKind[] {
  if (setup.outages === 'only') return outages;
  if (setup.outages === 'many') return [...kinds, ...powerFailures, ...outages];
  if (setup.hasDamage === true) {
    const harmless = kinds.filter((kind) => kind !== 'power failure' && !endings.includes(kind));
    return setup.isDurable === true
      ? harmless.map((kind) => (kind === 'power failure of all' ? 'slow flushes' : kind))
      : harmless;
  }
  if (setup.isDurable === true) return [...kinds, ...outages.filter(() => random.oneIn(2))];
  return kinds.includes('power failure') ? kinds.filter((kind) => !endings.includes(kind)) : kinds;
}

/** @param without numbers of faults that are left out. */
export function schedulePlan(cluster: Cluster, plan: readonly Fault[], without?: ReadonlySet<number>): void {
  const { world } = cluster;
  const { scheduler, trace, coverage } = world;
  for (const { number, kind, atMs, durationMs, pick } of plan) {
    if (without?.has(number) === true) continue;
    scheduler.after(atMs, () => {
      const end = beginFault(kind, cluster, pick);
      if (end === null) return;
      coverage.count(kind);
      trace.note(`fault ${number}: ${kind}, ${durationMs} ms`);
      scheduler.after(durationMs, () => {
        if (world.isCalm) return;
        trace.note(`end of fault ${number}`);
        end();
      });
    });
  }
}
