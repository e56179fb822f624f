/** The file system limit. Kafka truncates the topic name in deleted and stray directories to fit. */
export const maxDirectoryNameLength = 255;

/**
 * Whether a replica cannot move to another log directory: the name of its future log is never shortened (KAFKA-4893).
 */
export function isTooLongForFuture(topic: string, partition: number): boolean {
  return `${topic}-${partition}.-future`.length + 32 > maxDirectoryNameLength;
}
