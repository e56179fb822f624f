import { LRUCache } from 'lru-cache';
import { HttpError } from '../../common/http-error.ts';
import { refused } from '../../common/schemas/errors.ts';
import { digestOf, guidOf, textDigestOf } from '../../common/schemas/guid.ts';
import type { RegistryState } from '../../common/schemas/state.ts';
import { referredSubject } from '../../common/schemas/subjects.ts';
import type { SchemaContent, SchemaVersion } from '../../common/schemas/types.ts';
import { type Dependency, InvalidSchema, type ParsedSchema, StepBudget, TooManySteps } from './schema-format.ts';
import { type ResolvedSchema, SchemaReader } from './schema-reader.ts';
import { execute, keyOf, parseCostOfTask, type SchemaRules, type SchemaTask } from './schema-tasks.ts';
import type { SchemaTags, TagEdits } from './tags/entity.ts';

const maxBytes = 1024 * 1024;
/** A schema is stored in its canonical form, without its indentation. */
const maxSubmittedBytes = 4 * maxBytes;
const maxDependencies = 1000;
const maxBytesWithDependencies = 16 * maxBytes;
/** These limits keep the work on this thread to a few milliseconds. */
const maxInlineReadCost = 64 * 1024;
const stepsHere = 5000;
const maxResultsLength = 16 * 1024 * 1024;
/** Each round completes one long task. More rounds are needed only if the subject changes concurrently. */
const maxRounds = 20;

/** Runs a task off this thread. Throws HttpError. */
export type OffloadTask = (task: SchemaTask) => Promise<readonly string[]>;

/** Thrown by a method that needs the result of a long task. `finish` resolves when the method can be called again. */
class NeedsLongWork extends Error {
  readonly finish: () => Promise<void>;

  constructor(finish: () => Promise<void>) {
    super('the result of a long task is needed');
    this.finish = finish;
  }
}

/**
 * Parses and compares schemas, including their references. Slow tasks are delegated to `offload`, so these methods
 * must be called within `complete`.
 */
export class Schemas {
  readonly #state: RegistryState;
  readonly #offload: OffloadTask;
  readonly #reader = new SchemaReader();
  /** Results of long tasks. */
  readonly #results = new LRUCache<string, readonly string[]>({
    maxSize: maxResultsLength,
    // The cache would refuse a larger result, and its request would then repeat the task forever.
    sizeCalculation: (result, key) =>
      Math.min(
        result.reduce((sum, text) => sum + text.length, key.length),
        maxResultsLength,
      ),
  });
  readonly #running = new Map<string, Promise<void>>();
  readonly #layouts = new WeakMap<SchemaVersion, Buffer>();
  readonly #descriptors = new WeakMap<SchemaVersion, Buffer>();
  readonly #normalForms = new WeakMap<SchemaVersion, Buffer>();

  constructor(state: RegistryState, offload: OffloadTask) {
    this.#state = state;
    this.#offload = offload;
  }

  /**
   * Reruns `work` until all the long tasks that it needs have completed, so it must have no side effects before then.
   * This keeps each decision atomic without blocking others while a task runs.
   */
  async complete<Response>(work: () => Response | Promise<Response>): Promise<Response> {
    for (let round = 0; round < maxRounds; round++) {
      try {
        return await work();
      } catch (error) {
        if (!(error instanceof NeedsLongWork)) throw error;
        await error.finish();
      }
    }
    throw new HttpError(50002, 'the schemas change faster than they can be checked: try again');
  }

  /**
   * A schema's canonical text. `isNew` also enforces rules that stored schemas may violate. Throws HttpError if it is
   * invalid.
   */
  canonical(content: SchemaContent, subject: string, isNormalized: boolean, isNew: boolean): string {
    const schemas = [this.#resolve(content, subject)];
    const text = this.#resultOf({ kind: 'canonical', schemas, isNew, isNormalized })[0]!;
    if (Math.min(Buffer.byteLength(content.schema), Buffer.byteLength(text)) > maxBytes)
      throw refused.tooLarge(maxBytes);
    return text;
  }

  /**
   * The digests that the versions would have in this registry's layout, since other registries format schemas
   * differently.
   */
  layoutDigests(versions: readonly SchemaVersion[], isNormalized: boolean): Buffer[] {
    return this.#digestsOf(versions, isNormalized ? this.#normalForms : this.#layouts, (schemas) => {
      return { kind: 'canonical', schemas, isNew: false, isNormalized };
    });
  }

  /** The digests that Protobuf versions have with their descriptor in place of their text. */
  descriptorDigests(versions: readonly SchemaVersion[]): Buffer[] {
    return this.#digestsOf(versions, this.#descriptors, (schemas) => ({
      kind: 'format',
      schemas,
      format: 'serialized',
    }));
  }

  #digestsOf(
    versions: readonly SchemaVersion[],
    known: WeakMap<SchemaVersion, Buffer>,
    taskOf: (schemas: readonly ResolvedSchema[]) => SchemaTask,
  ): Buffer[] {
    const unknown = versions.filter((each) => !known.has(each));
    if (unknown.length > 0) {
      const texts = this.#resultOf(taskOf(unknown.map((each) => this.#resolve(each, each.subject))));
      for (const [index, each] of unknown.entries()) {
        const schema = texts[index]!;
        known.set(each, digestOf(schema === each.schema ? each : { ...each, schema }));
      }
    }
    return versions.map((each) => known.get(each)!);
  }

  /** The reasons why a new schema is incompatible with these versions. Throws HttpError if it is invalid. */
  incompatibilities(
    rules: SchemaRules,
    content: SchemaContent,
    subject: string,
    versions: readonly SchemaVersion[],
  ): readonly string[] {
    const schema = this.#resolve(content, subject);
    const older = versions.map((each) => ({ version: each.version, schema: this.#resolve(each, each.subject) }));
    return this.#resultOf({ kind: 'compare', rules, schema, older });
  }

  formatted(versions: readonly (SchemaContent & { readonly subject: string })[], format: string): readonly string[] {
    const schemas = versions.map((each) => this.#resolve(each, each.subject));
    return this.#resultOf({ kind: 'format', schemas, format });
  }

  tags(stored: SchemaVersion): SchemaTags[] {
    return JSON.parse(this.#resultOf({ kind: 'listTags', schema: this.#resolve(stored, stored.subject) })[0]!);
  }

  /** Throws HttpError if the schema is invalid, or lacks a record or field that the edits name. */
  withTags(content: SchemaContent, subject: string, edits: TagEdits): SchemaContent {
    if (edits.add.length + edits.remove.length === 0) return content;
    const [schema] = this.#resultOf({ kind: 'editTags', schema: this.#resolve(content, subject), edits });
    return { ...content, schema: schema! };
  }

  /** For encoding and decoding values. */
  parsed(stored: SchemaVersion): ParsedSchema {
    return this.#reader.read(this.#resolve(stored, stored.subject), false);
  }

  #resultOf(task: SchemaTask): readonly string[] {
    const key = keyOf(task);
    const known = this.#results.get(key);
    if (known !== undefined) return known;
    if (parseCostOfTask(task, this.#reader) <= maxInlineReadCost) {
      try {
        return execute(task, this.#reader, new StepBudget(stepsHere));
      } catch (error) {
        if (!(error instanceof TooManySteps)) throw error;
      }
    }
    throw new NeedsLongWork(() => this.#finish(key, task));
  }

  /** Callers that need the same result share the work: clients often register the same schema at the same time. */
  #finish(key: string, task: SchemaTask): Promise<void> {
    const running = this.#running.get(key) ?? this.#finishFirst(key, task);
    this.#running.set(key, running);
    return running;
  }

  async #finishFirst(key: string, task: SchemaTask): Promise<void> {
    try {
      this.#results.set(key, await this.#offload(task));
    } finally {
      this.#running.delete(key);
    }
  }

  #resolve(content: SchemaContent, subject: string): ResolvedSchema {
    const { schemaType, schema } = content;
    if (Buffer.byteLength(schema) > maxSubmittedBytes) throw refused.tooLarge(maxSubmittedBytes);
    try {
      const dependencies = dependenciesOf(this.#state, content, subject);
      const keys = dependencies.map((each) => `${each.name} ${guidOf(textDigestOf(each))}`);
      return {
        schemaType,
        schema,
        dependencies,
        key: JSON.stringify([schemaType, guidOf(textDigestOf(content)), ...keys]),
      };
    } catch (error) {
      if (error instanceof InvalidSchema) throw refused.invalidSchema(error.message);
      throw error;
    }
  }
}

/** The distinct transitive references, in dependency order. Throws InvalidSchema if one is missing. */
export function dependenciesOf(state: RegistryState, content: SchemaContent, subject: string): Dependency[] {
  const found: Dependency[] = [];
  const seen = new Set<string>();
  let bytes = 0;
  const visit = (from: SchemaContent, parent: string): void => {
    for (const { name, subject: referred, version } of from.references) {
      const target = referredSubject(referred, parent);
      const key = `${version} ${target}`;
      if (seen.has(key)) continue;
      seen.add(key);
      const stored = version === -1 ? state.versions(target).at(-1) : state.version(target, version);
      if (stored === undefined)
        throw new InvalidSchema(`no schema reference found for subject "${target}" and version ${version}`);
      if (seen.size > maxDependencies) throw new InvalidSchema(`more than ${maxDependencies} references`);
      bytes += stored.schema.length;
      if (bytes > maxBytesWithDependencies)
        throw new InvalidSchema(`its references have more than ${maxBytesWithDependencies} bytes`);
      visit(stored, target);
      found.push({ ...stored, name });
    }
  };
  visit(content, subject);
  return found;
}
