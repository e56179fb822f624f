/** A broker whose responses are compared with another broker's responses to the same requests. */
import { TestConnection, wasClosed } from '../clients/test-connection.ts';
import { comparable, type NodeFacts } from './response-differences.ts';

export interface ComparedNode {
  readonly port: number;
  readonly facts: NodeFacts;
  /** Keyed by topic name. */
  readonly topicIds: ReadonlyMap<string, string>;
}

/** @param hasSameTexts whether error messages must match too */
export function comparedNode(
  port: number,
  logDirectory: string,
  topicIds: ReadonlyMap<string, string>,
  hasSameTexts = false,
): ComparedNode {
  const topicNames = new Map([...topicIds].map(([name, id]) => [id, `<id of ${name}>`]));
  return { port, topicIds, facts: { port, logDirectory, topicNames, hasSameTexts } };
}

/** Returns the normalized response, or `closed` if the broker disconnects. `topicId` fields contain topic names. */
export async function responseOf(
  { port, topicIds, facts }: ComparedNode,
  { key, version, message }: { readonly key: number; readonly version: number; readonly message: object },
): Promise<unknown> {
  const client = await TestConnection.connect(port);
  try {
    return comparable(await client.call(key, version, withIds(message, topicIds)), facts);
  } catch (error) {
    if (wasClosed(error)) return 'closed';
    throw error;
  } finally {
    client.close();
  }
}

/** Replaces topic names with the node's topic IDs. */
function withIds<T>(value: T, ids: ReadonlyMap<string, string>): T {
  if (Array.isArray(value)) return value.map((one) => withIds(one, ids)) as T;
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  const fields = Object.entries(value).map(([field, given]) => {
    const isId = field === 'topicId' && typeof given === 'string';
    return [field, isId ? (ids.get(given) ?? given) : withIds(given, ids)];
  });
  return Object.fromEntries(fields);
}
