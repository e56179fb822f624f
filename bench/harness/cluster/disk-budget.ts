/** Keeps the bytes of all replicas below a limit. A deleted topic counts until the brokers have removed its files. */
import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';

/** For clusters that do not report their free space or their configuration. */
const fallback = { maxBytes: 5e9, deleteDelayMs: 60_000 };
/** The share of the fullest log directory's free space that is used by default. */
const freeSpaceShare = 0.25;
/** A broker needs a moment to remove the files. */
const removalMs = 500;

export class DiskBudget {
  readonly maxBytes: number;
  private readonly deleteDelayMs: number;
  private deleted: { readonly bytes: number; readonly goneAtMs: number }[] = [];

  constructor(maxBytes: number, deleteDelayMs: number) {
    this.maxBytes = maxBytes;
    this.deleteDelayMs = deleteDelayMs;
  }

  static async of(client: Client, brokers: readonly number[], maxBytes: number | undefined): Promise<DiskBudget> {
    const delayMs = await nullOnKafkaError(deleteDelayOf(client, brokers[0]));
    const limit = maxBytes ?? (await nullOnKafkaError(defaultLimitOf(client, brokers))) ?? fallback.maxBytes;
    return new DiskBudget(limit, delayMs ?? fallback.deleteDelayMs);
  }

  /** The limit per round, which leaves room for later rounds until its files are deleted. */
  get roundBytes(): number {
    return this.maxBytes / (this.deleteDelayMs > 1000 ? 4 : 2);
  }

  /** How long a round must wait before it can write this much. */
  waitMs(bytes: number, nowMs: number): number {
    this.deleted = this.deleted.filter(({ goneAtMs }) => goneAtMs > nowMs);
    let needed = bytes;
    for (const { bytes: held, goneAtMs } of this.deleted.toReversed()) {
      needed += held;
      if (needed > this.maxBytes) return goneAtMs - nowMs;
    }
    return 0;
  }

  topicsDeleted(bytes: number, nowMs: number): void {
    this.deleted.push({ bytes, goneAtMs: nowMs + this.deleteDelayMs + removalMs });
  }
}

async function deleteDelayOf(client: Client, broker: number): Promise<number | null> {
  const [configs] = await describeConfigs(client, [{ type: resourceType.broker, name: String(broker) }]);
  const value = configs.find(({ name }) => name === 'log.segment.delete.delay.ms')?.value ?? '';
  return /^\d+$/.test(value) ? Number(value) : null;
}

async function defaultLimitOf(client: Client, brokers: readonly number[]): Promise<number | null> {
  const responses = await Promise.all(
    brokers.map((node) => client.call(apiKey.DescribeLogDirs, { topics: [] }, { node })),
  );
  const free = responses.flatMap(({ results }) => results.map(({ usableBytes }) => Number(usableBytes)));
  const known = free.filter((bytes) => bytes >= 0);
  return known.length === 0 ? null : Math.floor(freeSpaceShare * Math.min(...known));
}

/** The user may lack the ACL, and a managed service may not serve the request. */
async function nullOnKafkaError<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof KafkaError) return null;
    throw error;
  }
}
