/** What the live brokers report about mirrors. */

import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { describeMirrors } from '#client/mirrors.ts';
import { backOff } from '#client/with-retries.ts';
import type { MirrorDefinition } from '#engine/base/mirror.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MirrorDescriptions, MirrorReport } from '#engine/protocol/mirror-report.ts';
import { CommandError } from '../../common/command-error.ts';
import { brokerTimeoutMs } from '../../common/mirrored-topics.ts';
import { namesText } from '../../common/text/names-text.ts';

const applyTimeoutMs = 30_000;

export interface BrokerMirrors extends MirrorDescriptions {
  readonly node: number;
  /** Why the broker did not describe its mirrors; null if it did. */
  readonly error: Error | null;
}

/** Sorted by ID, so the first is the coordinator. Throws KafkaError or NoResponse, including if no broker responds. */
export async function surveyBrokers(client: Client): Promise<BrokerMirrors[]> {
  const nodes = (await client.admin.nodes()).sort((a, b) => a - b);
  const brokers = await Promise.all(nodes.map((node) => describeBroker(client, node)));
  if (brokers.length === 0) throw new KafkaError(errorCode.BROKER_NOT_AVAILABLE, 'the cluster');
  if (brokers.some(({ error }) => error === null)) return brokers;
  // A broker without mirroring does not know whether the others have mirrors.
  throw (brokers.find(({ error }) => !lacksMirroring(error)) ?? brokers[0]!).error;
}

async function describeBroker(client: Client, node: number): Promise<BrokerMirrors> {
  try {
    return { node, error: null, ...(await describeMirrors(client, node, brokerTimeoutMs)) };
  } catch (error) {
    if (!isError(error)) throw error;
    return { node, error, mirrors: [], reports: null };
  }
}

export function lacksMirroring(error: unknown): boolean {
  return error instanceof KafkaError && error.code === errorCode.UNSUPPORTED_VERSION;
}

/** The latest version of each definition, sorted by name. */
export function definitionsIn(brokers: readonly BrokerMirrors[]): Map<string, MirrorDefinition> {
  const all = brokers.flatMap(({ mirrors }) => mirrors);
  all.sort((a, b) => a.name.localeCompare(b.name, 'en') || a.definition.version - b.definition.version);
  return new Map(all.map(({ name, definition }) => [name, definition]));
}

/** Throws CommandError if there is no such mirror. */
export function definitionIn(brokers: readonly BrokerMirrors[], name: string): MirrorDefinition {
  const definitions = definitionsIn(brokers);
  const definition = definitions.get(name);
  if (definition !== undefined) return definition;
  const others = definitions.size === 0 ? '' : `; the cluster has ${namesText([...definitions.keys()])}`;
  throw new CommandError(`There is no mirror ${name}${others}`);
}

export function reportOf({ reports }: BrokerMirrors, name: string): MirrorReport | undefined {
  return reports?.find((report) => report.name === name);
}

/**
 * Waits until the live brokers have applied this version of a mirror, or with null, until they have forgotten the
 * mirror. Returns those that have not done so in time.
 */
export async function untilApplied(client: Client, name: string, version: number | null): Promise<number[]> {
  const isApplied = (broker: BrokerMirrors): boolean => {
    if (broker.error !== null) return lacksMirroring(broker.error);
    if (version === null) return broker.mirrors.every((mirror) => mirror.name !== name);
    return (reportOf(broker, name)?.version ?? 0) >= version;
  };
  const deadlineMs = performance.now() + applyTimeoutMs;
  for (let attempt = 0; ; attempt++) {
    const brokers = await surveyBrokers(client);
    const late = brokers.filter((broker) => !isApplied(broker));
    if (late.every(({ error }) => error !== null) || performance.now() > deadlineMs)
      return late.map(({ node }) => node);
    await backOff(attempt);
  }
}
