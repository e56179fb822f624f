import { createHash, type Hash, hash as hashOf } from 'node:crypto';
import type { Metadata, Rule, RuleSet, SchemaContent } from './types.ts';

/**
 * The digest of a schema's full content. All compatible registries compute the same value, so it identifies a schema
 * even where IDs differ. Cached per object.
 */
export function digestOf(content: SchemaContent): Buffer {
  const known = digests.get(content) ?? computeDigest(content);
  digests.set(content, known);
  return known;
}

const digests = new WeakMap<SchemaContent, Buffer>();

/** The digest as a map key. All keys are computed at startup, and allocating a buffer costs more than hashing. */
export function digestKeyOf(content: SchemaContent): string {
  return isOnlyText(content) ? hashOf('md5', content.schema, 'binary') : digestOf(content).toString('latin1');
}

function isOnlyText({ references, metadata, ruleSet }: SchemaContent): boolean {
  return references.length === 0 && metadata === undefined && ruleSet === undefined;
}

/** The digest of the text and references alone, which decide how the schema is read. */
export function textDigestOf(content: SchemaContent): Buffer {
  if (content.metadata === undefined && content.ruleSet === undefined) return digestOf(content);
  const known = textDigests.get(content) ?? computeDigest({ ...content, metadata: undefined, ruleSet: undefined });
  textDigests.set(content, known);
  return known;
}

const textDigests = new WeakMap<SchemaContent, Buffer>();

function computeDigest({ schema, references, metadata, ruleSet }: SchemaContent): Buffer {
  const hash = createHash('md5').update(schema);
  for (const { name, subject, version } of references) {
    const number = Buffer.alloc(4);
    number.writeInt32BE(version);
    hash.update(name).update(subject).update(number);
  }
  if (metadata !== undefined) addMetadata(hash.update(isThere), metadata);
  if (ruleSet !== undefined) addRules(hash.update(isThere), ruleSet);
  return hash.digest();
}

/** Formats a digest as the GUID that clients use. */
export function guidOf(digest: Buffer): string {
  const hex = digest.toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

/** The inverse of `guidOf`. Decoding stops at the first invalid character. */
export function digestOfGuid(guid: string): Buffer {
  return Buffer.from(guid.replaceAll('-', ''), 'hex');
}

const isThere = Buffer.of(1);

function addMetadata(hash: Hash, { tags = {}, properties = {}, sensitive = [] }: Metadata): void {
  for (const [key, values] of sorted(tags)) {
    hash.update(key);
    for (const value of values) hash.update(value);
  }
  for (const [key, value] of sorted(properties)) hash.update(key).update(value);
  for (const name of sensitive.toSorted()) hash.update(name);
}

function addRules(hash: Hash, { migrationRules = [], domainRules = [], encodingRules = [], enableAt }: RuleSet): void {
  for (const rule of [...migrationRules, ...domainRules, ...encodingRules]) addRule(hash, rule);
  if (enableAt !== undefined) hash.update(enableAt);
}

function addRule(hash: Hash, rule: Rule): void {
  for (const text of [rule.name, rule.doc, rule.kind, rule.mode, rule.type]) if (text !== undefined) hash.update(text);
  for (const tag of (rule.tags ?? []).toSorted()) hash.update(tag);
  for (const [key, value] of sorted(rule.params ?? {})) hash.update(key).update(value);
  for (const text of [rule.expr, rule.onSuccess, rule.onFailure]) if (text !== undefined) hash.update(text);
  if (rule.disabled === true) hash.update(isThere);
}

function sorted<Value>(of: Readonly<Record<string, Value>>): [string, Value][] {
  return Object.entries(of).sort(([a], [b]) => (a < b ? -1 : 1));
}
