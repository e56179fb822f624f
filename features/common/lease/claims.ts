/**
 * Claims on the lease, stored in the metadata log as client metrics subscriptions (KIP-714) that match no client.
 * docs/decisions/0050-a-lease-in-the-metadata-log.md explains this choice.
 */

import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { NoResponse, throwIfError } from '#client/errors.ts';
import { leasePrefix } from '#engine/base/lease-names.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { decodeHolder, encodeHolder, type LeaseHolder } from './holder.ts';

const renewalPrefix = `client_id=${leasePrefix.cluster}`;
const requestTimeoutMs = 10_000;
const operation = { set: 0, remove: 1 } as const;

export interface LeaseClaim {
  readonly id: string;
  /** Null if another command has revoked the claim. */
  readonly holder: LeaseHolder | null;
  /** The last renewal time in epoch milliseconds, on the holder's clock. It changes with every renewal. */
  readonly renewal: number | null;
}

/** Null removes a field, and a claim without fields no longer exists. */
export type ClaimChange = Partial<Omit<LeaseClaim, 'id'>>;

/** Writes are totally ordered, and a read sees a prefix of them. All calls throw KafkaError and NoResponse. */
export interface ClaimStore {
  read(): Promise<LeaseClaim[]>;
  /** A write is never retried, but may still take effect after it has thrown. */
  write(id: string, change: ClaimChange): Promise<void>;
  /** Succeeds only if the cluster accepts writes at present. */
  probe(): Promise<void>;
}

export class ClusterClaims implements ClaimStore {
  private readonly client: Client;
  private readonly prefix: string;
  /** Reads stay with one broker while it responds, because another one may lag behind it. */
  private node: number | undefined;
  private failureCount = 0;

  /** @param prefix names the lease. It must not begin with the prefix of another lease. */
  constructor(client: Client, prefix: string = leasePrefix.cluster) {
    this.prefix = prefix;
    this.client = client;
  }

  read(): Promise<LeaseClaim[]> {
    return this.atBroker(async (options) => {
      // Version 0 lists only subscriptions, and Apache Kafka 4.0 has no other.
      const listed = await this.client.call(apiKey.ListConfigResources, {}, { ...options, newestVersion: 0 });
      throwIfError(listed.errorCode, 'the lease');
      const resources = listed.configResources
        .filter(({ resourceName }) => resourceName.startsWith(this.prefix))
        .map(({ resourceName }) => ({
          resourceType: resourceType.clientMetrics,
          resourceName,
          configurationKeys: null,
        }));
      if (resources.length === 0) return [];
      const { results } = await this.client.call(apiKey.DescribeConfigs, { resources }, options);
      return results.flatMap(({ errorCode, errorMessage, resourceName, configs }) => {
        throwIfError(errorCode, 'the lease', errorMessage);
        const [metrics, match] = ['metrics', 'match'].map((key) => configs.find(({ name }) => name === key)?.value);
        if (!metrics && !match) return [];
        const renewal = Number.parseInt(match?.slice(renewalPrefix.length) ?? '', 10) || null;
        return { id: resourceName.slice(this.prefix.length), holder: metrics ? decodeHolder(metrics) : null, renewal };
      });
    });
  }

  write(id: string, change: ClaimChange): Promise<void> {
    return this.alter(id, change, false);
  }

  probe(): Promise<void> {
    return this.alter('probe', { renewal: 1 }, true);
  }

  private alter(id: string, { holder, renewal }: ClaimChange, validateOnly: boolean): Promise<void> {
    const values = { metrics: holder && encodeHolder(holder), match: renewal && `${renewalPrefix}${renewal}` };
    const configs = Object.entries(values)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => ({
        name,
        value: value || '',
        configOperation: value ? operation.set : operation.remove,
      }));
    const resources = [{ resourceType: resourceType.clientMetrics, resourceName: this.prefix + id, configs }];
    return this.atBroker(async (options) => {
      const { responses } = await this.client.call(
        apiKey.IncrementalAlterConfigs,
        { resources, validateOnly },
        options,
      );
      for (const each of responses) throwIfError(each.errorCode, 'the lease', each.errorMessage);
    });
  }

  private async atBroker<T>(send: (options: { node: number; timeoutMs: number }) => Promise<T>): Promise<T> {
    try {
      this.node ??= await this.nextBroker();
      return await send({ node: this.node, timeoutMs: requestTimeoutMs });
    } catch (error) {
      this.node = undefined;
      this.failureCount++;
      throw error;
    }
  }

  private async nextBroker(): Promise<number> {
    const { brokers } = await this.client.call(apiKey.Metadata, { topics: [] }, { timeoutMs: requestTimeoutMs });
    if (brokers.length === 0) throw new NoResponse('unreachable', 'no broker is up');
    return brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b)[this.failureCount % brokers.length]!;
  }
}
