import { isObject } from '../json/node.ts';
import { namespaceOf, qualify } from './schema.ts';

type Node = Readonly<Record<string, unknown>>;

/** A type's definition, which may come after its first use. */
export interface Definition {
  readonly node: Node;
  /** The enclosing namespace. */
  readonly namespace: string;
}

const named: ReadonlySet<unknown> = new Set(['record', 'error', 'enum', 'fixed']);

/** The types that a schema defines, by their names. */
export function definitionsIn(schema: unknown): ReadonlyMap<string, Definition> {
  const found = new Map<string, Definition>();
  collect(schema, '', found);
  return found;
}

function collect(node: unknown, namespace: string, into: Map<string, Definition>): void {
  if (Array.isArray(node)) for (const each of node) collect(each, namespace, into);
  if (!isObject(node)) return;
  if (!named.has(node.type)) {
    for (const inner of [node.type, node.items, node.values]) collect(inner, namespace, into);
    return;
  }
  const { name, fields } = node;
  if (typeof name !== 'string') return;
  const fullName = qualify(name, typeof node.namespace === 'string' ? node.namespace : namespace);
  if (!into.has(fullName)) into.set(fullName, { node, namespace });
  const types = Array.isArray(fields) ? fields.filter(isObject).map(({ type }) => type) : [];
  for (const type of types) collect(type, namespaceOf(fullName), into);
}
