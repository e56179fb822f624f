import { isInvalid } from '../../common/schemas/errors.ts';
import { digestOf } from '../../common/schemas/guid.ts';
import type { RegistryState } from '../../common/schemas/state.ts';
import { referredSubject } from '../../common/schemas/subjects.ts';
import type { Reference, SchemaContent, SchemaVersion } from '../../common/schemas/types.ts';
import { isCompiled } from './protobuf/read-schema.ts';
import { roundedText } from './rounded-text.ts';
import type { Schemas } from './schemas.ts';
import { isEmptyMetadata, versionProperty, withoutVersionProperty } from './version-property.ts';

/** Finds out which versions have the schema that a client sends. Call it within `Schemas.complete`. */
export class KnownSchemas {
  readonly #state: RegistryState;
  readonly #schemas: Schemas;

  constructor(state: RegistryState, schemas: Schemas) {
    this.#state = state;
    this.#schemas = schemas;
  }

  /** The newest version that matches the schema, trying its forms in order. */
  among(
    versions: readonly SchemaVersion[],
    subject: string,
    forms: readonly SchemaContent[],
    isNormalized: boolean,
  ): SchemaVersion | undefined {
    for (const form of new Set(forms)) {
      const found =
        this.#withContent(versions, subject, form, isNormalized) ??
        this.#matchVersionOnlyMetadata(versions, subject, form, isNormalized);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Empty metadata matches metadata that holds only the version number. */
  #matchVersionOnlyMetadata(
    versions: readonly SchemaVersion[],
    subject: string,
    content: SchemaContent,
    isNormalized: boolean,
  ): SchemaVersion | undefined {
    if (content.metadata === undefined || !isEmptyMetadata(content.metadata)) return undefined;
    const noted = versions.filter((each) => versionProperty(each) !== undefined);
    return this.#withContent(noted, subject, { ...content, metadata: undefined }, isNormalized);
  }

  /** Compares the text as sent first, because most clients send it in its stored form. */
  #withContent(
    versions: readonly SchemaVersion[],
    subject: string,
    content: SchemaContent,
    isNormalized: boolean,
  ): SchemaVersion | undefined {
    const noted = versionProperty(content);
    const candidates = versions.filter(
      (each) =>
        each.schemaType === content.schemaType &&
        (noted === undefined || noted === (versionProperty(each) ?? `${each.version}`)),
    );
    const compared = candidates.map((each) => this.#comparable(each, each.subject));
    const ordered = isNormalized ? { ...content, references: sortedReferences(content.references) } : content;
    const wanted = this.#comparable(ordered, subject);
    // Prefer an exact match to one that differs only by the version number in its metadata.
    const withDigests = (exact: Buffer, comparable: Buffer): SchemaVersion | undefined =>
      candidates.findLast((each) => digestOf(each).equals(exact)) ??
      candidates[compared.findLastIndex((each) => digestOf(each).equals(comparable))];
    const asSent = isNormalized ? undefined : withDigests(digestOf(ordered), digestOf(wanted));
    if (asSent !== undefined) return asSent;
    const schema = this.#canonical(wanted, subject, isNormalized);
    const digest = digestOf({ ...wanted, schema });
    const same = withDigests(digestOf({ ...ordered, schema }), digest);
    if (same !== undefined) return same;
    if (candidates.length === 0) return undefined;
    const isAvro = content.schemaType === 'AVRO';
    const isProtobuf = content.schemaType === 'PROTOBUF';
    const rounded = isProtobuf ? schema : roundedText(schema);
    const older = rounded === schema ? undefined : withDigests(digest, digestOf({ ...wanted, schema: rounded }));
    if (older !== undefined) return older;
    // A Protobuf descriptor has more detail than its text, so only the normalized forms match. In Avro, attribute order
    // never matters.
    const isByNormalForm = isAvro || (isNormalized && isProtobuf);
    const form =
      isByNormalForm && !isNormalized
        ? digestOf({ ...wanted, schema: this.#canonical(wanted, subject, true) })
        : digest;
    const layouts = this.#schemas.layoutDigests(compared, isByNormalForm);
    const found = candidates[layouts.findLastIndex((layout) => layout.equals(form))];
    if (found !== undefined) return found;
    if (isProtobuf && isCompiled(content.schema)) return candidates[this.#indexOfDescriptor(compared, wanted)];
    return isAvro && content.references.length === 0 ? this.#matchInlined(candidates, digest) : undefined;
  }

  /**
   * Stored schemas may violate the rules for new ones. Those rules are tried first, so that a new schema is parsed only
   * once.
   */
  #canonical(content: SchemaContent, subject: string, isNormalized: boolean): string {
    try {
      return this.#schemas.canonical(content, subject, isNormalized, true);
    } catch (error) {
      if (!isInvalid(error)) throw error;
      return this.#schemas.canonical(content, subject, isNormalized, false);
    }
  }

  /**
   * Finds the version that `format=serialized` gave this descriptor for. Its text may differ from the descriptor's,
   * which has qualified type names and an entry message for each map.
   */
  #indexOfDescriptor(versions: readonly SchemaVersion[], descriptor: SchemaContent): number {
    const digest = digestOf(descriptor);
    return this.#schemas.descriptorDigests(versions).findLastIndex((each) => each.equals(digest));
  }

  /** Avro serializers send a schema with its references inlined. */
  #matchInlined(candidates: readonly SchemaVersion[], digest: Buffer): SchemaVersion | undefined {
    const referring = candidates.filter(({ references }) => references.length > 0);
    if (referring.length === 0) return undefined;
    const texts = this.#schemas.formatted(referring, 'resolved');
    return referring.findLast((stored, index) => {
      const whole = { ...withoutVersionProperty(stored), schema: texts[index]!, references: [] };
      return digestOf(whole).equals(digest);
    });
  }

  /** Drops the version number from the metadata, and resolves references to the latest version. */
  #comparable<Content extends SchemaContent>(content: Content, parent: string): Content {
    const plain = withoutVersionProperty(content);
    if (plain.references.every(({ version }) => version !== -1)) return plain;
    const references = plain.references.map((each) => {
      if (each.version !== -1) return each;
      return { ...each, version: this.#state.versions(referredSubject(each.subject, parent)).at(-1)?.version ?? -1 };
    });
    return { ...plain, references };
  }
}

/** The order in which normalized schemas have their references. */
export function sortedReferences(references: readonly Reference[]): readonly Reference[] {
  const key = ({ name, subject, version }: Reference): string => JSON.stringify([subject, version, name]);
  const distinct = [...new Map(references.map((each) => [key(each), each])).values()];
  return distinct.sort((a, b) => {
    if (a.subject === b.subject) return a.version - b.version;
    return a.subject < b.subject ? -1 : 1;
  });
}
