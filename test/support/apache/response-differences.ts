/** Normalizes two brokers' responses, leaving only the parts that should be equal. */

export interface NodeFacts {
  readonly port: number;
  readonly logDirectory: string;
  /** Maps topic IDs to names. */
  readonly topicNames: ReadonlyMap<string, string>;
  /** Whether error messages must match too. */
  readonly hasSameTexts?: boolean;
}

/** Fields that are random or depend on the machine or the clock. Only their presence is compared. */
const accidental = new Set([
  'clusterId',
  'totalBytes',
  'usableBytes',
  'finalizedFeaturesEpoch',
  'errorMessage',
  'batchIndexErrorMessage',
]);
/** Millrace has its own messages for rejected records. */
const refusedRecords = /^(One or more records|\d+ of the batch's records)/;
/** Fields for which Millrace has its own wording. */
const ownWords = new Set(['documentation']);
/** The sort keys for lists, whose order in a response is not significant. */
const identities = [
  'name',
  'topic',
  'topicId',
  'resourceName',
  'resourceType',
  'partitionIndex',
  'partition',
  'index',
  'apiKey',
  'principal',
  'host',
  'operation',
  'entityType',
  'entityName',
  'key',
];

export function comparable(response: unknown, facts: NodeFacts): unknown {
  if (Array.isArray(response)) return sorted(response.map((one) => comparable(one, facts)));
  if (response instanceof Uint8Array) return Buffer.from(response).toString('hex');
  if (typeof response === 'bigint') return `${response}n`;
  if (typeof response === 'string') return comparableText(response, facts);
  if (typeof response !== 'object' || response === null) return response;
  const kept: [string, unknown][] = [];
  for (const [field, value] of Object.entries(response)) {
    if (field === 'unknownTaggedFields') continue;
    kept.push([field, comparableField(field, value, facts)]);
  }
  return Object.fromEntries(kept);
}

function comparableField(field: string, value: unknown, facts: NodeFacts): unknown {
  if (field === 'port' && value === facts.port) return '<port>';
  if (field === 'sessionId') return value === 0 ? 0 : '<session>';
  if (field === 'responses' && Array.isArray(value)) return comparable(merged(value), facts);
  // Null or an empty list: both mean that there are none.
  if (field === 'abortedTransactions') return value === null ? [] : comparable(value, facts);
  const isText = field === 'errorMessage' && typeof value === 'string' && !refusedRecords.test(value);
  if (isText && facts.hasSameTexts === true) return value === '' ? null : comparableText(value, facts);
  if (accidental.has(field) || ownWords.has(field))
    return value === null || value === '' || value === -1n ? null : '<some>';
  return comparable(value, facts);
}

/** Merges repeated entries for a topic, which occur when failed partitions are listed first or last. */
function merged(responses: readonly Record<string, unknown>[]): unknown[] {
  const topics = new Map<string, Record<string, unknown>>();
  for (const response of responses) {
    const key = `${response.topic}/${response.topicId}/${response.name}`;
    const known = topics.get(key);
    const joined = { ...response };
    for (const [field, value] of Object.entries(known ?? {})) {
      if (Array.isArray(value)) joined[field] = [...value, ...(response[field] as unknown[])];
    }
    topics.set(key, joined);
  }
  return [...topics.values()];
}

function comparableText(text: string, facts: NodeFacts): string {
  return (
    facts.topicNames.get(text) ??
    text.replaceAll(facts.logDirectory, '<log.dirs>').replaceAll(String(facts.port), '<port>')
  );
}

function sorted(list: readonly unknown[]): unknown[] {
  const keyOf = (value: unknown): string => {
    if (typeof value !== 'object' || value === null) return '';
    const fields = value as Record<string, unknown>;
    const names = identities.map((field) => String(fields[field] ?? ''));
    return [...names, JSON.stringify(fields.entity ?? null)].join('\u0000');
  };
  return list
    .map((value) => ({ value, key: keyOf(value) }))
    .sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0))
    .map(({ value }) => value);
}
