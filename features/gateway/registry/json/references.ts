import { type Draft, draftOf } from './drafts.ts';
import { isObject, isSchema, type JsonObject, type JsonSchema } from './node.ts';

/** The default base URI, for resolving relative references. */
const nowhere = 'schema://here/';

/** Keywords whose values are data, not schemas. */
const dataKeywords: ReadonlySet<string> = new Set(['enum', 'const', 'default', 'examples']);

/** Keywords that map names to schemas. The names may look like keywords. */
const schemaMapKeywords: ReadonlySet<string> = new Set([
  'properties',
  'patternProperties',
  'definitions',
  '$defs',
  'dependencies',
  'dependentSchemas',
]);

export interface NamedSchema {
  readonly name: string;
  readonly schema: JsonSchema;
}

/** Resolves references by JSON pointer, anchor, URI or registry reference name. */
export class JsonReferences {
  readonly draft: Draft;
  /** Whether there are dynamic references. */
  isDynamic = false;
  private readonly byAddress = new Map<string, JsonSchema>();
  private readonly byName = new Map<string, string>();
  private readonly bases = new Map<JsonObject, string>();
  /** The dynamic anchors, which an enclosing schema can override, by URI and name. */
  private readonly dynamic = new Map<string, JsonObject>();

  constructor(root: JsonSchema, others: readonly NamedSchema[]) {
    this.draft = draftOf(root);
    this.enter(root, nowhere, false);
    const rootBase = this.baseOf(root);
    for (const { name, schema } of others) {
      const address = addressOf(name, rootBase) ?? addressOf(encodeURIComponent(name), nowhere)!;
      if (!this.byAddress.has(address)) this.byAddress.set(address, schema);
      this.enter(schema, address, false);
      this.byName.set(name, address);
    }
  }

  /** Undefined if there is no such schema. */
  find(reference: string, from: JsonObject): JsonSchema | undefined {
    const [name, fragment] = splitOnce(reference);
    const base = this.baseOf(from);
    const address = name === '' ? base : (this.byName.get(name) ?? addressOf(name, base));
    const file = address === undefined ? undefined : this.byAddress.get(address);
    if (file === undefined || fragment === '') return file;
    if (fragment.startsWith('/')) return resolvePointer(file, fragment) ?? inDefinitions(file, fragment);
    return this.byAddress.get(`${address}#${fragment}`) ?? this.byAddress.get(`${this.baseOf(file)}#${fragment}`);
  }

  /** Resolves a dynamic reference. The outermost scope with the anchor wins. */
  findDynamic(reference: string, from: JsonObject, scopes: readonly string[]): JsonSchema | undefined {
    const initial = this.find(reference, from);
    const [, anchor] = splitOnce(reference);
    if (initial === undefined || !this.dynamic.has(`${this.baseOf(initial)}#${anchor}`)) return initial;
    const scope = scopes.find((each) => this.dynamic.has(`${each}#${anchor}`));
    return scope === undefined ? initial : this.dynamic.get(`${scope}#${anchor}`);
  }

  baseOf(schema: JsonSchema): string {
    return (isObject(schema) && this.bases.get(schema)) || nowhere;
  }

  /** Indexes the URIs and anchors in a schema. `isNames` means that the value maps names to schemas. */
  private enter(value: unknown, base: string, isNames: boolean): void {
    if (Array.isArray(value)) for (const each of value) this.enter(each, base, false);
    if (!isObject(value)) {
      if (base === nowhere && typeof value === 'boolean' && !this.byAddress.has(base)) this.byAddress.set(base, value);
      return;
    }
    const own = isNames ? base : this.register(value, base);
    for (const [key, each] of Object.entries(value))
      if (isNames || !dataKeywords.has(key)) this.enter(each, own, !isNames && schemaMapKeywords.has(key));
  }

  /** Returns the schema's base URI. */
  private register(schema: JsonObject, base: string): string {
    const { idName, isRefAlone } = this.draft;
    const given = isRefAlone && typeof schema.$ref === 'string' ? undefined : schema[idName];
    const id = typeof given === 'string' ? given : undefined;
    const own = id === undefined || id.startsWith('#') ? base : (addressOf(id, base) ?? base);
    this.bases.set(schema, own);
    if (!this.byAddress.has(own)) this.byAddress.set(own, schema);
    const anchors = [schema.$anchor, schema.$dynamicAnchor, id?.startsWith('#') ? id.slice(1) : undefined];
    for (const anchor of anchors) if (typeof anchor === 'string') this.byAddress.set(`${own}#${anchor}`, schema);
    if (typeof schema.$dynamicAnchor === 'string') this.dynamic.set(`${own}#${schema.$dynamicAnchor}`, schema);
    if (schema.$recursiveAnchor === true) this.dynamic.set(`${own}#`, schema);
    this.isDynamic ||= typeof (schema.$dynamicRef ?? schema.$recursiveRef) === 'string';
    return own;
  }
}

/** Resolves a URI and drops its fragment. */
function addressOf(name: string, base: string): string | undefined {
  const url = URL.parse(name, base);
  if (url === null) return undefined;
  url.hash = '';
  return url.href.replace(/#$/, '');
}

function splitOnce(reference: string): [string, string] {
  const place = reference.indexOf('#');
  return place < 0 ? [reference, ''] : [reference.slice(0, place), reference.slice(place + 1)];
}

function resolvePointer(file: JsonSchema, pointer: string): JsonSchema | undefined {
  let found: unknown = file;
  for (const step of pointer.slice(1).split('/')) {
    const key = decoded(step).replaceAll('~1', '/').replaceAll('~0', '~');
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, key)) return undefined;
    found = (found as JsonObject)[key];
  }
  return isSchema(found) ? found : undefined;
}

/**
 * `$defs` replaced `definitions`, but many schemas mix the two. Like Confluent's registry, fall back to `definitions`.
 */
function inDefinitions(file: JsonSchema, pointer: string): JsonSchema | undefined {
  return pointer.startsWith('/$defs/') ? resolvePointer(file, pointer.replace('$defs', 'definitions')) : undefined;
}

/** Tolerates a literal percent sign in a name that is not percent-encoded. */
function decoded(step: string): string {
  try {
    return decodeURIComponent(step);
  } catch {
    return step;
  }
}
