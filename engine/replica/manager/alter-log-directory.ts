import { isTooLongForFuture } from '../../base/directory-names.ts';
import { partitionDirectoryName } from '../../log/files/file-names.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { Partition } from '../partition/partition.ts';
import type { ShardReplicas } from './shard-replicas.ts';

/**
 * Handles AlterReplicaLogDirs (KIP-113) and responds with an error code. 0 means that the move will proceed on its own,
 * even across a restart. If the log does not exist yet, the requested directory is remembered for it.
 */
export function alterLogDirectory(
  replicas: ShardReplicas,
  topic: string,
  partition: number,
  directory: number,
  respond: (code: number) => void,
): void {
  const isOnline = replicas.directories[directory]?.disk.isOnline() === true;
  if (isTooLongForFuture(topic, partition)) respond(errorCode.INVALID_TOPIC_EXCEPTION);
  else if (!isOnline) respond(errorCode.KAFKA_STORAGE_ERROR);
  else if (replicas.table.choice.isCordoned(directory)) respond(errorCode.INVALID_REPLICA_ASSIGNMENT);
  else {
    const found = find(replicas, topic, partition, directory);
    if (typeof found === 'number') respond(found);
    else enqueueMove(replicas, found, directory, respond);
  }
}

function find(replicas: ShardReplicas, topic: string, partition: number, directory: number): Partition | number {
  const { topics, partitions, runtime } = replicas.metadata;
  const topicRow = topics.findByNameString(topic);
  const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
  if (row < 0 || runtime.logDirectory(row) === -1) {
    replicas.table.choice.prefer(partitionDirectoryName(topic, partition), directory);
  }
  if (row < 0) return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const found = replicas.findReplica(row, partitions.topicGeneration(row));
  return typeof found === 'number' ? errorCode.REPLICA_NOT_AVAILABLE : found;
}

function enqueueMove(
  replicas: ShardReplicas,
  partition: Partition,
  directory: number,
  respond: (code: number) => void,
): void {
  partition.usage.startingMoveCount++;
  partition.whenOpen(() =>
    replicas.table.names.run(partition.name, (release) => {
      moveTo(replicas, partition, directory, (code) => {
        partition.usage.startingMoveCount--;
        release();
        respond(code);
      });
    }),
  );
}

function moveTo(
  { moves, directories }: ShardReplicas,
  partition: Partition,
  directory: number,
  done: (code: number) => void,
): void {
  if (!partition.isOnline) done(errorCode.KAFKA_STORAGE_ERROR);
  else if (moves.directoryOf(partition) === directory) done(0);
  else {
    moves.cancel(partition, () => {
      // An offline directory may hold a future log that cannot be found now, and the directory may come back.
      const areAllOnline = directories.every(({ disk }) => disk.isOnline());
      if (partition.logDirectory === directory) done(0);
      else if (!partition.isOnline || !areAllOnline) done(errorCode.KAFKA_STORAGE_ERROR);
      else moves.begin(partition, directory, done);
    });
  }
}
