/** The kinds of seeds that the tests run. Each run of CI has a few fresh seeds of every kind. */
import { firstStreamsSeed } from '../cluster/setup.ts';
import { delayFlipPath } from '../faults/bit-flips.ts';
import { tierHandoffPaths } from '../handoffs/slot-moves.ts';
import { namesToBeSeen } from '../run-seeds.ts';
import type { SeedKind } from '../seed-kind.ts';
import { streamsPaths } from '../workload/streams-process.ts';

export interface TestedKind {
  /** What the checkers promise for these seeds. */
  readonly title: string;
  readonly kind: SeedKind;
  readonly freshCount: number;
  /** This kind's seeds begin after this number. */
  readonly offset?: number;
  /** The faults and rare paths that this kind must reach, and the number of first seeds that are known to do so. */
  readonly coverage?: { readonly withinSeeds: number; readonly paths: readonly string[] };
}

interface Counts {
  readonly fresh: number;
  /** The number of first seeds that must reach `paths`, which defaults to all that the kind can reach. */
  readonly within?: number;
  readonly paths?: readonly string[];
}

function tested(title: string, kind: SeedKind, { fresh, within, paths }: Counts): TestedKind {
  if (within === undefined) return { title, kind, freshCount: fresh };
  return { title, kind, freshCount: fresh, coverage: { withinSeeds: within, paths: paths ?? namesToBeSeen(kind) } };
}

const data = { withData: true };
const transactions = { ...data, withTransactions: true };
const handoffs = { ...data, withHandoffs: true };
const durable = { ...data, withOutages: true };
const tier = { ...data, withTier: true };

/** The quorum, records, groups and transactions under process, network and power faults. */
export const basicKinds: readonly TestedKind[] = [
  tested('every invariant holds under faults, and the cluster heals', {}, { fresh: 100, within: 100 }),
  tested(
    'transactions are atomic, read exactly once and always complete',
    { withTransactions: true },
    { fresh: 300, within: 300 },
  ),
  tested('acknowledged records always stay readable, and group invariants hold', data, { fresh: 14, within: 140 }),
  tested('transaction invariants hold on complete brokers', transactions, { fresh: 4, within: 390 }),
];

export const featureKinds: readonly TestedKind[] = [
  tested(
    'no delayed record is lost, duplicated, delivered early or stuck',
    { ...data, withDelays: true },
    { fresh: 2, within: 400 },
  ),
  tested(
    'no share group record is locked twice, lost or delivered too often',
    { ...data, withShares: true },
    { fresh: 2, within: 300 },
  ),
  {
    ...tested('no streams task runs twice, and every task eventually runs', data, {
      fresh: 2,
      within: 300,
      paths: streamsPaths,
    }),
    offset: firstStreamsSeed - 1,
  },
  tested(
    'a mirror holds a single history of its source, and drops nothing',
    { ...data, withMirror: true },
    { fresh: 3, within: 400 },
  ),
  tested(
    'replicas in sync agree on a compacted topic after any absence',
    { withAbsences: true },
    { fresh: 4, within: 100 },
  ),
  tested('the tier loses nothing, changes nothing and keeps no orphans', tier, { fresh: 1, within: 300 }),
  tested('the tier keeps transactions', { ...tier, withTransactions: true }, { fresh: 2, within: 300 }),
  tested('a share group reads from the tier', { ...tier, withShares: true }, { fresh: 1 }),
  tested('the tier keeps delayed records', { ...tier, withDelays: true }, { fresh: 1 }),
];

export const handoffKinds: readonly TestedKind[] = [
  tested('records and groups survive handoffs and shard crashes, and clients do not notice', handoffs, {
    fresh: 4,
    within: 100,
  }),
  tested('transactions survive handoffs', { ...handoffs, withTransactions: true }, { fresh: 2, within: 100 }),
  tested('delayed records survive handoffs', { ...handoffs, withDelays: true }, { fresh: 1 }),
  tested(
    'tiered partitions survive handoffs',
    { ...handoffs, withTier: true },
    { fresh: 1, within: 40, paths: tierHandoffPaths },
  ),
  tested('share groups survive handoffs', { ...handoffs, withShares: true }, { fresh: 1 }),
  tested('damaged replicas survive handoffs', { ...handoffs, withDamage: true }, { fresh: 1 }),
];

export const sendfileKinds: readonly TestedKind[] = [
  tested(
    'followers notice records that were overwritten in a socket',
    { ...data, withSendfile: true },
    { fresh: 2, within: 100 },
  ),
  tested(
    'followers notice overwritten records after a handoff',
    { ...handoffs, withSendfile: true },
    { fresh: 1, within: 100 },
  ),
];

export const hardwareKinds: readonly TestedKind[] = [
  tested('durable records and offsets survive power failures of all nodes', durable, { fresh: 10, within: 60 }),
  tested('durable transactions survive power failures of all nodes', { ...durable, ...transactions }, { fresh: 4 }),
  tested('durable share state survives power failures of all nodes', { ...durable, withShares: true }, { fresh: 1 }),
  tested('durable records survive handoffs and power failures', { ...durable, ...handoffs }, { fresh: 2 }),
  tested(
    "nothing acknowledged is lost when one replica's files are damaged",
    { ...data, withDamage: true },
    { fresh: 10, within: 150 },
  ),
  tested(
    'transactions survive damage to one replica of any topic',
    { ...transactions, withDamage: true },
    { fresh: 1 },
  ),
  tested(
    'no intact committed record is destroyed or skipped when disks lose pages',
    { withLosses: true },
    { fresh: 30, within: 300 },
  ),
  tested('restarts that lose nothing leave no warning about records', { withRestarts: true }, { fresh: 4, within: 30 }),
  tested(
    'sleeping logs stay closed unless they have changed, and lose nothing if they have',
    { withSummaries: true },
    { fresh: 4, within: 60 },
  ),
  tested(
    'the cluster comes back with the best copies after an operator has changed its files',
    { withOperators: true },
    { fresh: 30, within: 600 },
  ),
  tested(
    'full and hung disks lose no records, and healthy replicas take over',
    { ...data, withDisks: true },
    { fresh: 3, within: 150 },
  ),
  tested('transactions survive full and hung disks', { ...transactions, withDisks: true }, { fresh: 1 }),
  tested(
    'a flipped bit in any controller file is harmless or reported with its name',
    { withFlips: true },
    { fresh: 8, within: 300 },
  ),
  tested(
    'a flipped bit in the checkpoints of delays is noticed',
    { ...data, withFlips: true, withDelays: true },
    { fresh: 1, within: 40, paths: [delayFlipPath] },
  ),
  tested(
    'a failed host is replaced in time, and no other broker is fenced early',
    { withHosts: true },
    { fresh: 4, within: 200 },
  ),
  tested('no record is lost when hosts become unreachable', { ...data, withHosts: true }, { fresh: 1 }),
];
