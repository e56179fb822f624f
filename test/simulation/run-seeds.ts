import { absencePaths } from './absences/absence-simulation.ts';
import { Coverage, dataPaths, groupPaths, rarePaths, transactionPaths } from './coverage.ts';
import { durablePaths } from './durability/durable-setup.ts';
import { flipPaths } from './faults/bit-flips.ts';
import { damagePaths } from './faults/damage.ts';
import { sickDiskPaths } from './faults/degraded-disks.ts';
import { faultKinds } from './faults/kinds.ts';
import { listingPaths } from './handoffs/offset-listing.ts';
import { handoffPaths, plainHandoffPaths, transactionHandoffPaths } from './handoffs/slot-moves.ts';
import { hostPaths } from './hosts/hosts.ts';
import { lossPaths } from './losses/loss-simulation.ts';
import { restartPaths } from './losses/restart-simulation.ts';
import { summaryPaths } from './losses/summary-simulation.ts';
import { mirrorPaths } from './mirror/mirror-simulation.ts';
import { operatorPaths } from './operators/operator-simulation.ts';
import { scenarioFaults } from './scenarios/scenario.ts';
import { flagsOf, type SeedKind } from './seed-kind.ts';
import { handoffOverwritePaths, overwritePaths } from './sendfile/page-cache.ts';
import { failRunning, type SimulationResult, setupOf, simulate } from './simulate.ts';
import { tierPaths } from './tier/tiering.ts';
import { delayPaths } from './workload/delayed-records.ts';
import { sleepPaths } from './workload/idle-periods.ts';
import { sharePaths } from './workload/queues.ts';

/** With at least this many seeds, an event that never occurs is a failure: it is unreachable or no longer counted. */
const seedsThatShowAll = 100;

export interface SeedsResult {
  readonly runs: number;
  readonly failures: readonly SimulationResult[];
  readonly coverage: Coverage;
  readonly events: number;
  /** The faults and rare paths that no seed hit. Only filled in if enough seeds ran. */
  readonly missing: readonly string[];
}

/** @param failed called for each seed that fails. */
export async function runSeeds(
  seeds: Iterable<number>,
  failed: (result: SimulationResult) => void,
  options: {
    readonly without?: ReadonlySet<number>;
    readonly echo?: (line: string) => void;
    /** Stops at the first failure. */
    readonly onlyFirst?: boolean;
  } & SeedKind = {},
): Promise<SeedsResult> {
  const coverage = new Coverage();
  const failures: SimulationResult[] = [];
  let runs = 0;
  let events = 0;
  const outOfTurn = (error: unknown): void => {
    if (!failRunning(error)) throw error;
  };
  process.on('unhandledRejection', outOfTurn);
  for (const seed of seeds) {
    const result = await simulate({ seed, ...options });
    runs++;
    events += result.events;
    coverage.add(result.coverage);
    if (result.failure === null) continue;
    failures.push(result);
    failed(result);
    if (options.onlyFirst === true) break;
  }
  process.off('unhandledRejection', outOfTurn);
  const missing = runs < seedsThatShowAll ? [] : coverage.missing(namesToBeSeen(options));
  return { runs, failures, coverage, events, missing };
}

/** The faults and rare paths that enough seeds of this kind reach. */
export function namesToBeSeen({
  withData,
  withTransactions,
  withDelays,
  withShares,
  withTier,
  withHosts,
  withDamage,
  withHandoffs,
  withMirror,
  withDisks,
  withFlips,
  withOutages,
  withCaching,
  withSendfile,
  withLosses,
  withRestarts,
  withSummaries,
  withOperators,
  withAbsences,
}: SeedKind): string[] {
  if (withSendfile === true) return withHandoffs === true ? handoffOverwritePaths : overwritePaths;
  if (withOutages === true) return [...durablePaths];
  if (withLosses === true) return lossPaths;
  if (withRestarts === true) return restartPaths;
  if (withSummaries === true) return summaryPaths;
  if (withOperators === true) return operatorPaths;
  if (withAbsences === true) return absencePaths;
  if (withFlips === true) return flipPaths;
  if (withDisks === true && withHandoffs !== true) return [...sickDiskPaths];
  if (withMirror === true) return [...mirrorPaths];
  if (withHandoffs === true) {
    if (withTransactions === true) return [...handoffPaths, ...listingPaths, ...transactionHandoffPaths];
    if (withDamage === true) return [...damagePaths];
    return [...handoffPaths, ...listingPaths, ...(withDelays || withShares || withTier ? [] : plainHandoffPaths)];
  }
  if (withDamage === true) return [...damagePaths];
  if (withHosts === true) return [...hostPaths];
  if (withTier === true) return [...tierPaths];
  if (withShares === true) return [...sharePaths];
  if (withDelays === true) return [...delayPaths];
  if (withTransactions === true) return [...transactionPaths, ...(withData === true ? [] : scenarioFaults)];
  if (withData) {
    // With write caching, a power failure of all replicas would lose records.
    const kinds = withCaching ? faultKinds.filter((kind) => kind !== 'power failure of all') : faultKinds;
    return [...kinds, ...(withCaching ? [] : durablePaths), ...rarePaths, ...dataPaths, ...groupPaths, ...sleepPaths];
  }
  // Without the wire layer, nothing validates the bytes read from disk.
  return [...faultKinds.filter((kind) => kind !== 'bit flip'), ...rarePaths];
}

export function* range(from: number, to: number): Generator<number> {
  for (let seed = from; seed <= to; seed++) yield seed;
}

/** Yields the broker seeds that have consumer groups. */
export function* withGroups(seeds: Iterable<number>): Generator<number> {
  for (const seed of seeds) if (setupOf(seed, true).groups > 0) yield seed;
}

/** Describes a failed seed. The last line is the command that reproduces it. */
export function describeFailure(result: SimulationResult): string {
  const { seed, kind, failure, plan, lastLines } = result;
  const faults = plan.map((fault) => `fault ${fault.number}: ${fault.kind} at ${fault.atMs}, ${fault.durationMs} ms`);
  const reason = failure instanceof Error ? (failure.stack ?? failure.message) : String(failure);
  const replay = ['node test/simulation/run.ts --seed', seed, ...flagsOf(kind)].join(' ');
  return [...lastLines, ...faults, `seed ${seed} failed: ${reason}`, replay].join('\n');
}
