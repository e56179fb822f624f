/** Wherever Apache Kafka comes back without help, Millrace must come back too, with at least the same records. */
import { waitTimeoutMs } from '../../support/nodes/until.ts';
import { actionGroups, type Loss } from './actions.ts';
import type { History } from './histories.ts';
import { type Outcome, observedPartitionsOf, type Patience } from './observation.ts';
import { type RecordedOutcome, rangesOf } from './recorded-outcomes.ts';
import type { HistoryResult } from './run-history.ts';
import { nodeIdsOf, offsetsTopic, type WrittenPartition } from './topologies.ts';

/** What a history has done to the nodes. */
interface Situation {
  readonly history: History;
  /** The nodes that are not started, or that cannot take part in either product. */
  readonly away: readonly number[];
  hasLost(id: number, loss: Loss): boolean;
}

interface Exception {
  readonly reason: string;
  /** Without a partition, this asks whether the whole cluster may wait, and its nodes may refuse to start. */
  applies(situation: Situation, partition?: WrittenPartition): boolean;
}

const recordLossOf = ({ topic }: WrittenPartition): Loss => (topic === offsetsTopic ? 'offsets' : 'records');

const gapOnEveryReplica: Exception = {
  reason: 'every replica lacks records in the middle of the log, which Apache Kafka skips silently',
  applies({ away, hasLost }, partition) {
    if (partition === undefined) return false;
    const present = partition.replicas.filter((id) => !away.includes(id));
    return present.every((id) => hasLost(id, recordLossOf(partition))) && present.some((id) => hasLost(id, 'middle'));
  },
};

/** In these cases only, Millrace may wait for an operator although Apache Kafka goes on. Its log must then say so. */
const exceptions: readonly Exception[] = [
  {
    reason: 'an absent node may have what the others have lost',
    applies({ history, away, hasLost }, partition) {
      const [holders, loss] = partition
        ? [partition.replicas, recordLossOf(partition)]
        : [history.topology.controllers, 'metadata' as const];
      return holders.some((id) => away.includes(id)) && holders.some((id) => !away.includes(id) && hasLost(id, loss));
    },
  },
  {
    reason: 'the set of voters is in doubt, because most voters of a dynamic quorum have lost their log or identity',
    applies({ history: { topology }, hasLost }) {
      const { isDynamic, controllers } = topology;
      const doubtful = controllers.filter((id) => hasLost(id, 'metadata') || hasLost(id, 'identity'));
      return isDynamic && controllers.length > 1 && 2 * doubtful.length > controllers.length;
    },
  },
  {
    reason: 'a broker has newer metadata than every controller',
    applies({ history: { topology, steps }, hasLost }) {
      const { controllers, brokers } = topology;
      // Nodes write their snapshots at different offsets, so a hot copy of a broker can be ahead of the controllers'.
      const isHotCopy = (id: number): boolean =>
        steps.some(({ action, nodes }) => nodes.includes(id) && action.name.includes('hot copy'));
      const mayBeNewer = (id: number): boolean => !hasLost(id, 'metadata') || isHotCopy(id);
      const dedicated = brokers.filter((id) => !controllers.includes(id));
      return controllers.every((id) => hasLost(id, 'metadata')) && dedicated.some(mayBeNewer);
    },
  },
  {
    reason: 'most controllers were rolled back without a trace, and have elected a leader that is older than a node',
    applies({ history: { topology, steps }, hasLost }) {
      const isRestored = (id: number): boolean =>
        steps.some(({ action, nodes }) => nodes.includes(id) && actionGroups.restores.includes(action));
      const hasNewer = nodeIdsOf(topology).some((id) => !hasLost(id, 'metadata'));
      return 2 * topology.controllers.filter(isRestored).length > topology.controllers.length && hasNewer;
    },
  },
  gapOnEveryReplica,
];

/** A message that tells an operator how to end a wait. */
const remedyPattern = /accept-\S*loss|\brestore\b|are set aside/i;
/** A program error, unlike a refusal, prints a stack or the name of an error class. */
const programErrorPattern = /\n\s+at |TypeError|RangeError|AssertionError|invariant/;
/** If Apache Kafka serves less than everything, Millrace gets this long to show what it does. */
const minQuietMs = 3000;

/** @param exited the nodes that count as absent because they have exited. */
function situationOf(history: History, exited: readonly number[]): Situation {
  const hasLost = (id: number, loss: Loss): boolean =>
    history.steps.some(({ action, nodes }) => nodes.includes(id) && action.losses.includes(loss));
  const ids = nodeIdsOf(history.topology);
  const isInOtherCluster = (id: number): boolean =>
    hasLost(id, 'membership') && !ids.every((each) => hasLost(each, 'membership'));
  const away = ids.filter((id) => !history.waves.flat().includes(id) || isInOtherCluster(id) || exited.includes(id));
  return { history, away, hasLost };
}

/** Compares the outcome of one history on Millrace with the recorded one. */
export class Oracle implements Patience {
  private readonly apache: RecordedOutcome;
  private readonly history: History;
  private readonly partitions: readonly WrittenPartition[];

  constructor(history: History, apache: RecordedOutcome) {
    this.apache = apache;
    this.history = history;
    this.partitions = observedPartitionsOf(history.topology);
  }

  /** If all nodes are present, no partition may depend on the timeout for absent replicas. */
  get properties(): Record<string, string> {
    const { away } = situationOf(this.history, [...this.apache.exits.keys()]);
    return { 'millrace.unclean.recovery.timeout.ms': away.length > 0 ? '10000' : '3600000' };
  }

  isSettled(name: string, outcome: Outcome): boolean {
    return outcome.served.has(name) && this.shortfallOf(name, outcome) === undefined;
  }

  isOver(outcome: Outcome, quietMs: number, outputOf: (id: number) => string): boolean {
    const { brokers } = this.history.topology;
    if (brokers.every((id) => outcome.exits.has(id) || !this.history.waves.flat().includes(id))) return true;
    const shortfalls = this.shortfallsOf(outcome);
    if (shortfalls.some(({ exception }) => exception === undefined)) return quietMs > waitTimeoutMs;
    // The message about an excused wait may follow a timeout.
    const hasRemedy = (): boolean => this.history.waves.flat().some((id) => remedyPattern.test(outputOf(id)));
    if (shortfalls.length > 0 && !hasRemedy()) return quietMs > waitTimeoutMs;
    const isComplete = outcome.unserved.size === 0 && this.apache.exits.size === 0;
    return isComplete || quietMs > minQuietMs;
  }

  /** The reasons of the exceptions that this outcome needs. */
  excusesOf(outcome: Outcome): string[] {
    return [...new Set(this.shortfallsOf(outcome).flatMap(({ exception }) => exception?.reason ?? []))];
  }

  violationsOf(result: HistoryResult): string[] {
    const found = this.shortfallsOf(result).flatMap(({ text, exception }) => (exception ? [] : [text]));
    const excuses = this.excusesOf(result);
    if (excuses.length > 0 && ![...result.outputs.values()].some((output) => remedyPattern.test(output)))
      found.push(`no node names a remedy, although ${excuses.join(', and ')}`);
    for (const [id, words] of result.exits) {
      if (!/^status \d+: \S/.test(words) || programErrorPattern.test(words))
        found.push(`node ${id} names no cause: ${words}`);
      const removed = result.removed.get(id)!;
      if (removed.length > 0) found.push(`node ${id} has exited after removing ${summaryOf(removed)}`);
    }
    for (const [name, reason] of result.unservedWhileRunning) found.push(`${name} needs a restart (${reason})`);
    if (result.destroyed.length > 0) found.push(`the last copies are destroyed of ${summaryOf(result.destroyed)}`);
    for (const [name, numbers] of result.served) {
      if (numbers.some((number, at) => at > 0 && number <= numbers[at - 1]))
        found.push(`${name} repeats or reorders records: ${rangesOf(numbers)}`);
    }
    return found;
  }

  private shortfallsOf(outcome: Outcome): { text: string; exception: Exception | undefined }[] {
    const [inBoth, inMillrace] = [true, false].map((is) =>
      [...outcome.exits.keys()].filter((id) => this.apache.exits.has(id) === is),
    );
    const situation = situationOf(this.history, inBoth);
    const exceptionFor = (partition?: WrittenPartition): Exception | undefined =>
      exceptions.find(({ applies }) => applies(situation) || applies(situation, partition));
    const ofPartitions = this.partitions.flatMap((partition) => {
      const text = this.shortfallOf(partition.name, outcome);
      if (text === undefined) return [];
      if (!outcome.served.has(partition.name)) return { text, exception: exceptionFor(partition) };
      // After a power failure, a gap may be an unflushed segment, so the log ends there and the rest is set aside.
      const endsAtGap = this.history.ending === 'power failure' && gapOnEveryReplica.applies(situation, partition);
      return { text, exception: endsAtGap ? gapOnEveryReplica : undefined };
    });
    const unjoined = this.apache.brokers.filter((id) => !outcome.brokers.includes(id) && !situation.away.includes(id));
    const ofNodes = [
      ...unjoined.map((id) => `broker ${id} has not joined`),
      ...inMillrace.map((id) => `node ${id} has exited, unlike Apache Kafka's`),
    ].map((text) => ({ text, exception: exceptionFor() }));
    return this.apache.served.size === 0 ? [] : [...ofPartitions, ...ofNodes];
  }

  private shortfallOf(name: string, { served, unserved }: Outcome): string | undefined {
    const [expected, actual] = [this.apache.served.get(name), served.get(name)];
    if (expected === undefined) return undefined;
    if (actual === undefined) return `${name} is not served (${unserved.get(name)})`;
    if (expected.every((number) => actual.includes(number))) return undefined;
    return `${name} has the records ${rangesOf(actual)}, and in Apache Kafka ${rangesOf(expected)}`;
  }
}

function summaryOf(labels: readonly string[]): string {
  return `${labels.length} records, such as ${labels.slice(0, 3).join(' ')}`;
}
