/**
 * Fuzzes the parsers of small files. Accepted input must round-trip, and other input must fail with the expected error.
 */
import { isDeepStrictEqual } from 'node:util';
import { topicsOfVariables } from '#cli/millrace/container/topic-list.ts';
import type { NewTopic } from '#client/admin.ts';
import { formatEpochs, parseEpochs } from '#engine/log/epochs/epoch-checkpoint.ts';
import { type CheckpointedOffset, formatCleanShutdown, parseCleanShutdown } from '#engine/log/files/checkpoints.ts';
import { formatPartitionMetadata, parsePartitionMetadata } from '#engine/log/files/partition-metadata.ts';
import { emptyManifest, formatManifest, parseManifest } from '#engine/log/manifest/manifest.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import { ProducerTable } from '#engine/log/producers/producer-table.ts';
import { formatCompactionCheckpoint, parseCompactionCheckpoint } from '#engine/log/state/compaction-checkpoint.ts';
import { brokerConfigWarnings, parseBrokerConfig, shardCount } from '#engine/metadata/config/broker-config.ts';
import { brokerKeys } from '#engine/metadata/config/definitions.ts';
import { PropertiesError, parseProperties } from '#engine/metadata/config/properties.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { neverCompacted, withoutHistoryFrom } from '#engine/protocol/compaction-state.ts';
import { writeInt32 } from '#engine/protocol/records/big-endian.ts';
import { decodeCommitCheckpoint, encodeCommitCheckpoint, noCommit } from '#engine/quorum/commit-checkpoint.ts';
import { decodeMetaProperties, encodeMetaProperties, MetaPropertiesError } from '#engine/quorum/meta-properties.ts';
import { decodeQuorumState, encodeQuorumState, QuorumStateError } from '#engine/quorum/quorum-state-file.ts';
import { checksum } from '#native/checksum.ts';
import { formatOffsetCheckpoint, parseOffsetCheckpoint } from '../../support/samples/offset-checkpoint.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { serverProperties } from '../../support/worlds/controller-fixture.ts';
import { damage, damageText } from '../support/damage.ts';
import { FuzzFailure, type FuzzTarget, hex } from '../support/target.ts';

/** One file format. `read` returns undefined if the bytes are invalid. */
interface FileKind {
  readonly name: string;
  make(random: SeededRandom): Uint8Array;
  read(bytes: Uint8Array): unknown;
  /** Absent if Millrace never writes this format. */
  write?(value: never): Uint8Array;
}

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const numbers = ['0', '1', '-1', '2147483647', '2147483648', '9007199254740993', '1e9', '0x1', ' ', '\n', ''];
const uuids = ['moKf96qFXlheT5A2kpuclQ', 'AAAAAAAAAAAAAAAAAAAAAA', '4L6g3nShT-eMCtK--X86sw'];

/** Returns undefined if the parser throws its expected error for invalid input. */
function orUndefined<T>(kind: new (...args: never[]) => Error, read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof kind) return undefined;
    throw error;
  }
}

const offsetCheckpoint: FileKind = {
  name: 'offset checkpoint',
  make: (random) =>
    formatOffsetCheckpoint(
      Array.from({ length: random.below(6) }, (_, partition) => ({
        topic: `t${partition}`,
        partition,
        offset: random.below(1000),
      })),
    ),
  read: (bytes) => {
    const entries: CheckpointedOffset[] = [];
    const isWhole = parseOffsetCheckpoint(bytes, (topic, partition, offset) =>
      entries.push({ topic, partition, offset }),
    );
    return isWhole ? entries : undefined;
  },
  write: (entries) => formatOffsetCheckpoint(entries),
};

const epochs: FileKind = {
  name: 'leader-epoch-checkpoint',
  make: (random) =>
    formatEpochs(
      Array.from({ length: random.below(6) }, (_, epoch) => ({ epoch, startOffset: epoch * random.below(50) })),
    ),
  read: (bytes) => parseEpochs(bytes) ?? undefined,
  write: (entries) => formatEpochs(entries),
};

const partitionMetadata: FileKind = {
  name: 'partition.metadata',
  make: (random) => {
    const endOffset = random.below(1000);
    const layout = {
      startOffset: 0,
      segments: [{ baseOffset: 0, endOffset, sizeBytes: 9, abortCount: 1 }],
      contiguousOffset: endOffset,
    };
    return formatPartitionMetadata(
      pick(random, uuids),
      random.oneIn(4) ? '' : formatManifest({ ...emptyManifest, layout }, checksum),
    );
  },
  read: (bytes) => {
    const metadata = parsePartitionMetadata(bytes);
    return metadata === null
      ? undefined
      : { topicId: metadata.topicId, manifest: parseManifest(metadata.rest, checksum) };
  },
  write: ({ topicId, manifest }) =>
    formatPartitionMetadata(topicId, manifest === null ? '' : formatManifest(manifest, checksum)),
};

const compactionCheckpoint: FileKind = {
  name: 'compaction-checkpoint',
  make: (random) => {
    const state = withoutHistoryFrom(neverCompacted, random.below(1000), random.below(9));
    return formatCompactionCheckpoint(state, checksum);
  },
  read: (bytes) => parseCompactionCheckpoint(bytes, checksum)?.state,
  write: (checkpoint) => formatCompactionCheckpoint(checkpoint, checksum),
};

const cleanShutdown: FileKind = {
  name: '.kafka_cleanshutdown',
  make: (random) => formatCleanShutdown(random.below(1000) - 1),
  read: (bytes) => {
    const epoch = parseCleanShutdown(bytes);
    if (!Number.isInteger(epoch)) throw new FuzzFailure(`${epoch} is no epoch`);
    return epoch;
  },
  write: (epoch) => formatCleanShutdown(epoch),
};

const producerSnapshot: FileKind = {
  name: 'producer snapshot',
  make: (random) => {
    const producers = new ProducerTable();
    for (let n = random.below(5); n > 0; n--) {
      const id = new Uint8Array(8);
      writeInt32(id, 4, random.below(1000));
      producers.setEpoch(producers.rowFor(id, 0), random.below(9));
    }
    const bytes = encodeProducerSnapshot(producers, checksum);
    // Corrupt the contents, but keep the checksum valid.
    if (random.oneIn(2) && bytes.length > 10) {
      bytes[10 + random.below(bytes.length - 10)] = random.below(256);
      writeInt32(bytes, 2, checksum.crc32c(bytes.subarray(6)));
    }
    return bytes;
  },
  read: (bytes) => decodeProducerSnapshot(bytes, checksum) ?? undefined,
  write: (producers) => encodeProducerSnapshot(producers, checksum),
};

const metaProperties: FileKind = {
  name: 'meta.properties',
  make: (random) =>
    encodeMetaProperties(
      {
        clusterId: pick(random, uuids),
        nodeId: random.below(9),
        directoryId: pick(random, uuids),
        journals: random.oneIn(3) ? ['millrace-journal-0123456789abcdef'] : [],
      },
      0,
    ),
  read: (bytes) => orUndefined(MetaPropertiesError, () => decodeMetaProperties(bytes)),
  write: (properties) => encodeMetaProperties(properties, 0),
};

const quorumState: FileKind = {
  name: 'quorum-state',
  make: (random) =>
    encodeQuorumState(
      {
        epoch: random.below(9),
        leaderId: random.below(3) - 1,
        voted: random.oneIn(2) ? null : { id: 1, directoryId: pick(random, uuids) },
      },
      1,
      [],
    ),
  read: (bytes) => orUndefined(QuorumStateError, () => decodeQuorumState(bytes)),
  write: (state) => encodeQuorumState(state, 1, []),
};

const commitCheckpoint: FileKind = {
  name: 'commit-checkpoint',
  make: (random) => encodeCommitCheckpoint(random.below(100_000)),
  read: (bytes) => {
    const commit = decodeCommitCheckpoint(bytes);
    return commit === noCommit ? undefined : commit.offset;
  },
  write: (offset) => encodeCommitCheckpoint(offset),
};

const configWords = [
  ...numbers,
  ...'true false PLAINTEXT:// CONTROLLER SSL SASL_SSL 127.0.0.1:9092 [::1]:1 , = : \\ \\u00 # broker @'.split(' '),
];
const configNames = [...brokerKeys.keys()];

const serverConfig: FileKind = {
  name: 'server.properties',
  make: (random) => {
    const lines = [...serverProperties].map(([key, value]) => `${key}=${value}`);
    for (let n = random.below(5); n > 0; n--) lines.push(`${pick(random, configNames)}=${pick(random, configWords)}`);
    return bytesOf(lines.join(random.oneIn(9) ? '\r\n' : '\n'));
  },
  read: (bytes) =>
    orUndefined(PropertiesError, () => {
      const properties = parseProperties(new TextDecoder().decode(bytes));
      return orUndefined(ConfigError, () => {
        const config = parseBrokerConfig(properties);
        brokerConfigWarnings(config);
        if (!(shardCount(config, 2) >= 1)) throw new FuzzFailure('no shards');
        return resolveBroker(config, noDynamicConfigs).values;
      });
    }),
};

const topicList: FileKind = {
  name: 'KAFKA_CREATE_TOPICS',
  make: (random) => bytesOf(`orders:${1 + random.below(50)}:1,${pick(random, ['a.b', 'state:1:3:compact', 'c::2'])}`),
  read: (bytes) => {
    const { topics, invalid } = topicsOfVariables({ KAFKA_CREATE_TOPICS: Buffer.from(bytes).toString() });
    return invalid.length === 0 ? topics : undefined;
  },
  write: (topics: readonly NewTopic[]) => {
    const fields = topics.map((each) => [
      each.name,
      each.partitions,
      each.replicationFactor,
      each.configs?.['cleanup.policy'],
    ]);
    return bytesOf(fields.map((each) => each.join(':')).join(','));
  },
};

const kinds: readonly FileKind[] = [
  offsetCheckpoint,
  epochs,
  partitionMetadata,
  compactionCheckpoint,
  cleanShutdown,
  producerSnapshot,
  metaProperties,
  quorumState,
  commitCheckpoint,
  serverConfig,
  topicList,
];

function damaged(bytes: Uint8Array, random: SeededRandom): Uint8Array {
  if (random.oneIn(2)) return damage(bytes, random);
  return bytesOf(damageText(Buffer.from(bytes).toString('latin1'), configWords, random));
}

export const smallFilesTarget: FuzzTarget = {
  name: 'small-files',
  weight: 20,
  casesPerRound: 5000,
  begin: () => ({
    run: (random) => {
      const kind = pick(random, kinds);
      const whole = kind.make(random);
      const isWhole = random.oneIn(2);
      const bytes = isWhole ? whole : damaged(whole, random);
      try {
        return { decoded: checkKind(kind, bytes) };
      } catch (error) {
        throw new FuzzFailure(`${kind.name}: ${hex(bytes)}`, { cause: error });
      }
    },
  }),
};

function checkKind(kind: FileKind, bytes: Uint8Array): boolean {
  const value = kind.read(bytes);
  if (value === undefined) return false;
  if (kind.write === undefined) return true;
  const again = kind.read(kind.write(value as never));
  // Read the bytes again, because writing may mutate the value.
  const first = kind.read(bytes);
  if (!isDeepStrictEqual(again, first))
    throw new FuzzFailure(`read ${JSON.stringify(first)}, then ${JSON.stringify(again)}`);
  return true;
}
