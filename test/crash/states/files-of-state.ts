/** The files of a crash state. Atomically replaced files must have either their old or their new contents. */
import assert from 'node:assert/strict';
import { parseEpochs } from '#engine/log/epochs/epoch-checkpoint.ts';
import { checkpointFileNames, parseCleanShutdown } from '#engine/log/files/checkpoints.ts';
import { partitionDirectoryName } from '#engine/log/files/file-names.ts';
import { parsePartitionMetadata } from '#engine/log/files/partition-metadata.ts';
import { decodeMetaProperties } from '#engine/quorum/meta-properties.ts';
import { decodeQuorumState } from '#engine/quorum/quorum-state-file.ts';
import { manifestOf } from '../../support/samples/manifests.ts';
import { parseOffsetCheckpoint } from '../../support/samples/offset-checkpoint.ts';
import { ProducerModel } from '../../support/worlds/producer-model.ts';

type Files = Readonly<Record<string, Uint8Array>>;

const offsetCheckpoints: readonly string[] = Object.values(checkpointFileNames);

/** Throws an AssertionError, or the error from the file's parser. */
export function assertReplacedFilesAreWhole(files: Files): void {
  for (const [path, bytes] of Object.entries(files)) {
    const name = path.slice(path.lastIndexOf('/') + 1);
    if (offsetCheckpoints.includes(name))
      assert.ok(
        parseOffsetCheckpoint(bytes, () => {}),
        `${path} is whole`,
      );
    else if (name === '.kafka_cleanshutdown') assert.notEqual(parseCleanShutdown(bytes), -1, `${path} is whole`);
    else if (name === 'leader-epoch-checkpoint') assert.ok(parseEpochs(bytes) !== null, `${path} is whole`);
    else if (name === 'partition.metadata')
      assert.ok(parsePartitionMetadata(bytes)?.rest.length === 0 || manifestOf(bytes) !== null, `${path} is whole`);
    else if (name === 'meta.properties') decodeMetaProperties(bytes);
    else if (name === 'quorum-state') decodeQuorumState(bytes);
    else if (/^\d{20}\.snapshot$/.test(name)) ProducerModel.read(bytes, path);
  }
}

/** The checkpointed offsets of one log. */
export function checkpointed(files: Files, log: string) {
  const offsetIn = (name: keyof typeof checkpointFileNames): number => {
    let found = 0;
    parseOffsetCheckpoint(files[checkpointFileNames[name]] ?? new Uint8Array(0), (topic, partition, offset) => {
      if (partitionDirectoryName(topic, partition) === log) found = offset;
    });
    return found;
  };
  return {
    recoveryPoint: offsetIn('recoveryPoint'),
    highWatermark: offsetIn('highWatermark'),
    logStartOffset: offsetIn('logStartOffset'),
  };
}

/** The files directly inside a directory, by name. */
export function partitionFilesOf(files: Files, directory: string): Map<string, Uint8Array> {
  const prefix = `${directory}/`;
  const inside = Object.entries(files).filter(([path]) => path.startsWith(prefix));
  return new Map(inside.map(([path, bytes]) => [path.slice(prefix.length), bytes]));
}
