import type { Client } from '#client/client.ts';
import type { ScramMechanism } from '#engine/security/sasl/mechanisms.ts';
import type { DesiredState } from './desired-state.ts';
import type { Registry } from './registry.ts';

/** One difference between the files and the cluster. */
export interface Difference {
  readonly action: 'add' | 'change' | 'remove';
  /** For example `topic`. */
  readonly kind: string;
  readonly name: string;
  readonly details: readonly string[];
  /** The change cannot be undone, and `details` say what it destroys. */
  readonly isIrreversible?: true;
}

/** The configs in effect on a broker. A value is null if it is unset or hidden. */
export type BrokerDefaults = ReadonlyMap<string, string | null>;

/** Changes that are made together. */
export interface Step {
  readonly changes: readonly Difference[];
  /** Validates the changes with the cluster. */
  check?(): Promise<void>;
  execute(): Promise<void>;
  /** The step reassigns replicas, so it needs the cluster's lease. `check` runs again under the lease. */
  readonly needsLease?: true;
  /** How the changes weaken the cluster, or why their result is unusable. */
  warnings?(defaults: BrokerDefaults): readonly string[] | Promise<readonly string[]>;
  /** A prompt that the user must confirm, even without `--prune`. */
  readonly question?: string;
}

export interface Sources {
  readonly client: Client;
  /** Undefined if no registry was specified. */
  readonly registry: Registry | undefined;
  /** Prints an informational note. */
  note(text: string): void;
}

export interface ExportSources extends Sources {
  /** Reports something that the export was asked for and lacks, which fails the command. */
  omitted(text: string): void;
}

export interface PlanContext extends Sources {
  readonly declared: DesiredState;
  /** Secrets are written even if the cluster has them already. */
  readonly setsSecrets: boolean;
  /** The SASL user that this command is authenticated as. */
  readonly ownUser: string | undefined;
  /** Whether `ownUser`, super users and inter-broker users are pruned too. */
  readonly prunesProtected: boolean;
  /** Reports why `--prune` keeps a resource. */
  noteKept(text: string): void;
  readonly prunes: boolean;
  /** Resolves to undefined if the password cannot be tested on this listener. */
  authenticates(user: string, mechanism: ScramMechanism, password: string): Promise<boolean | undefined>;
}

/** Controllers refuse requests that need more than 10,000 records. */
const maxWeight = 2000;

/** Splits items into lists that each fit into one request. */
export function splitIntoRequests<T>(things: readonly T[], weightOf: (thing: T) => number = () => 2): T[][] {
  const lists: T[][] = [];
  let room = 0;
  for (const thing of things) {
    const weight = weightOf(thing);
    if (weight > room) {
      lists.push([]);
      room = maxWeight;
    }
    lists.at(-1)!.push(thing);
    room -= weight;
  }
  return lists;
}

export interface StepKind<T> {
  changeOf(thing: T): Difference;
  send(things: readonly T[], validateOnly: boolean): Promise<void>;
  /** Whether `send` supports `validateOnly`. */
  readonly validates?: true;
  readonly weightOf?: (thing: T) => number;
  readonly warningsOf?: (thing: T, defaults: BrokerDefaults) => readonly string[];
}

export function stepsOf<T>(
  things: readonly T[],
  { changeOf, send, validates, weightOf, warningsOf }: StepKind<T>,
): Step[] {
  return splitIntoRequests(things, weightOf).map((list) => ({
    changes: list.map(changeOf),
    ...(validates ? { check: () => send(list, true) } : {}),
    ...(warningsOf && { warnings: (defaults: BrokerDefaults) => list.flatMap((each) => warningsOf(each, defaults)) }),
    execute: () => send(list, false),
  }));
}

export function byName<T>(things: Iterable<readonly [string, T]>): Map<string, T> {
  return new Map([...things].sort(([a], [b]) => (a < b ? -1 : 1)));
}
