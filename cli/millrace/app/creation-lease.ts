/** The protocol cannot create a user only if it is missing, so commands that create the same user take turns. */

import { createHash } from 'node:crypto';
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { describeCredentials } from '#client/scram-credentials.ts';
import { leasePrefix } from '#engine/base/lease-names.ts';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { clusterLease } from '#features/common/lease/cluster-lease.ts';
import { thisProcess } from '#features/common/lease/holder.ts';
import { leaseExpiryMs } from '#features/common/lease/lease.ts';
import type { Sources } from '#features/declare/steps.ts';

/** `work` learns whether another command has created the user meanwhile. */
export async function withCreationLease(
  name: string,
  { client, note }: Sources,
  work: (exists: boolean) => Promise<void>,
): Promise<void> {
  const request = {
    holder: thisProcess(`app add ${name}`),
    waitMs: 4 * leaseExpiryMs,
    signal: new AbortController().signal,
    say: note,
  };
  const prefix = `${leasePrefix.user}${createHash('sha256').update(name).digest('hex').slice(0, 16)}-`;
  let hasBegun = false;
  try {
    await clusterLease(
      client,
      request,
      prefix,
    )(async () => {
      hasBegun = true;
      await work(await isKnownToAnyBroker(name, client));
    });
  } catch (error) {
    if (hasBegun || !(error instanceof KafkaError || error instanceof ProtocolError)) throw error;
    // Alter on the cluster suffices for a user, and older releases of Apache Kafka cannot store a lease.
    note(`another command that adds ${name} at the same time could replace its password: ${error.message}`);
    await work(false);
  }
}

/** The broker that has shown the lease knows all earlier changes, but others may lag or be down. */
async function isKnownToAnyBroker(name: string, client: Client): Promise<boolean> {
  const results = await Promise.allSettled(
    (await client.admin.nodes()).map((node) => {
      const target = { node, timeoutMs: 10_000 };
      return describeCredentials(client, name, target);
    }),
  );
  const errors = results.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
  for (const error of errors) if (errors.length === results.length || !isError(error)) throw error;
  return results.some((each) => each.status === 'fulfilled' && each.value.length > 0);
}
