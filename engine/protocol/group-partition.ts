/**
 * The partition that stores a group: the absolute value of Java's hash of its id, modulo the number of partitions, as
 * on every broker of a cluster. The smallest hash has no absolute value in 32 bits, and counts as 0.
 */
export function partitionOfGroup(groupId: string, partitionCount: number): number {
  return (Math.abs(javaHash(groupId)) & 0x7fffffff) % partitionCount;
}

/** Java's `String.hashCode`. */
export function javaHash(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0;
  return hash;
}
