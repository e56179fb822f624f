import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { FuzzFailure } from './target.ts';

interface Commit {
  readonly groupId?: string;
  readonly topics?: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly committedMetadata: string | null }[];
  }[];
}

/** Approximates the offsets topic's `max.message.bytes`, allowing for per-record overhead. */
const largestCommitBytes = 1_000_000;
const recordOverheadBytes = 100;

const codes = new Set<number>(Object.values(errorCode));

interface Suspect {
  readonly isolationLevel?: number;
  readonly topics?: readonly { readonly name?: string }[] | null;
  readonly resources?: readonly { readonly configs?: readonly { readonly configOperation?: number }[] }[];
}

/** Returns why this request may get UNKNOWN_SERVER_ERROR without a message, in the cases where Apache Kafka does so. */
export function unknownErrorCause(key: number, request: object | undefined): string | undefined {
  const { isolationLevel, topics, resources } = (request ?? {}) as Suspect;
  const isRead = key === apiKey.Fetch || key === apiKey.ListOffsets;
  if (isRead && isolationLevel !== undefined && isolationLevel !== 0 && isolationLevel !== 1) {
    return 'an isolation level that there is not';
  }
  if (key === apiKey.DescribeTopicPartitions && topics?.some(({ name }) => name === '') === true) {
    return 'a topic without a name';
  }
  const operations = (resources ?? []).flatMap(({ configs = [] }) =>
    configs.map(({ configOperation = 0 }) => configOperation),
  );
  if (key === apiKey.IncrementalAlterConfigs && operations.some((operation) => operation < 0 || operation > 3)) {
    return 'an operation on a setting that there is not';
  }
  if (key === apiKey.OffsetCommit && commitBytes(request as Commit) > largestCommitBytes) {
    return 'a commit that is larger than a batch of the log may be: each record repeats the group';
  }
  return undefined;
}

function commitBytes({ groupId = '', topics = [] }: Commit = {}): number {
  let bytes = 0;
  for (const { name, partitions } of topics) {
    for (const { committedMetadata } of partitions) {
      bytes += groupId.length + name.length + (committedMetadata?.length ?? 0) + recordOverheadBytes;
    }
  }
  return bytes;
}

/** Checks that all error codes are Kafka's, and that UNKNOWN_SERVER_ERROR has either a message or a known `cause`. */
export function checkErrorCodes(response: unknown, what: string, cause: string | undefined): void {
  if (Array.isArray(response)) {
    for (const one of response) if (typeof one === 'object') checkErrorCodes(one, what, cause);
    return;
  }
  if (response === null || typeof response !== 'object' || response instanceof Uint8Array) return;
  for (const [name, value] of Object.entries(response)) {
    if (name === 'errorCode' || name === 'partitionErrorCode') checkCode(value as number, response, what, cause);
    else if (typeof value === 'object') checkErrorCodes(value, what, cause);
  }
}

function checkCode(code: number, response: object, what: string, cause: string | undefined): void {
  if (!codes.has(code)) throw new FuzzFailure(`${what}: ${code} is no error code of Kafka`);
  if (code !== errorCode.UNKNOWN_SERVER_ERROR || cause !== undefined) return;
  const { errorMessage } = response as { errorMessage?: string | null };
  if (errorMessage === undefined || errorMessage === null || errorMessage === '') {
    throw new FuzzFailure(`${what}: UNKNOWN_SERVER_ERROR, and no word of why`);
  }
}
