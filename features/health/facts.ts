/** The facts that both a check and a report need. Each is read at most once, so the two cannot disagree. */

import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { describeControllerProperties, describeMembers } from '#client/quorum.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import type { QuorumMember } from '#engine/metadata/quorum-members.ts';
import { CommandError } from '../common/command-error.ts';
import { disksOf } from './disks.ts';
import { describeMaintenance } from './maintenance.ts';
import { countPartitions } from './partitions.ts';
import type { BrokerHealth, Unknown } from './parts.ts';
import { denied } from './parts.ts';
import { brokerIsDown, readStrayLogs } from './stray-logs.ts';

/** The overview is needed most when parts of the cluster do not respond, so it does not wait for all retries. */
export const partTimeoutMs = 10_000;

interface KnownFacts {
  readonly members?: readonly QuorumMember[];
  /** A broker's address, for the commands that an advice names. */
  readonly server?: string;
  /** False if the user lacks Describe on the cluster. */
  readonly mayDescribe?: boolean;
}

export type HealthFacts = ReturnType<typeof healthFacts>;

/** The functions throw KafkaError and NoResponse. */
export function healthFacts(client: Client, { members, server = 'HOST:PORT', mayDescribe = true }: KnownFacts = {}) {
  return {
    server,
    members: once(async () => members ?? describeMembers((key, request) => client.call(key, request))),
    controllerProperties: once(() => describeControllerProperties(client)),
    brokers: once(() => readBrokers(client, mayDescribe)),
    partitions: once(() => countPartitions(client)),
    maintenance: once(() => describeMaintenance(client)),
    strayLogs: once(() => readStrayLogs(client, orUnknown)),
  };
}

function once<Fact>(read: () => Promise<Fact>): () => Promise<Fact> {
  let fact: Promise<Fact> | undefined;
  return () => (fact ??= read());
}

async function readBrokers(client: Client, mayDescribe: boolean): Promise<BrokerHealth[]> {
  const brokers = (await registeredBrokers(client)).brokers.toSorted((a, b) => a.brokerId - b.brokerId);
  return Promise.all(
    brokers.map(async ({ brokerId: id, isFenced }) => {
      if (isFenced) return { id, isUp: false, disks: { unknown: brokerIsDown } };
      return { id, isUp: true, disks: mayDescribe ? await orUnknown(disksOf(client, id)) : denied };
    }),
  );
}

export async function orUnknown<Part>(part: Promise<Part>): Promise<Part | Unknown> {
  const late = Promise.withResolvers<Unknown>();
  const timer = setTimeout(late.resolve, partTimeoutMs, { unknown: `No response in ${partTimeoutMs / 1000} s.` });
  try {
    return await Promise.race([part, late.promise]);
  } catch (error) {
    if (!(isError(error) || error instanceof CommandError)) throw error;
    return { unknown: error.message };
  } finally {
    clearTimeout(timer);
  }
}
