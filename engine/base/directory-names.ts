/** File systems allow no longer name. Kafka shortens the topic in the names of deleted and stray directories to fit. */
export const maxDirectoryNameLength = 255;

/**
 * Whether a replica cannot move to another log directory: the name of its future log is never shortened (KAFKA-4893).
 */
export function isTooLongForFuture(topic: string, partition: number): boolean {
  return `${topic}-${partition}.-future`.length + 32 > maxDirectoryNameLength;
}
