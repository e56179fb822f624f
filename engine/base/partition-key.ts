/** The key of a partition in a Map. `topic` is the topic's name or its id. */
export function partitionKey(topic: string, partition: number): string {
  return `${topic}/${partition}`;
}
