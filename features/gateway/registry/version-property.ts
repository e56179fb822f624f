import type { Metadata, SchemaContent } from '../../common/schemas/types.ts';

/** Some clients and registries store the version number in the metadata. */
const property = 'confluent:version';

export function versionProperty({ metadata }: SchemaContent): string | undefined {
  return metadata?.properties?.[property];
}

/** Sets the version property, if it is already present or `isWanted`. */
export function withVersionProperty(content: SchemaContent, version: number, isWanted: boolean): SchemaContent {
  if (!isWanted && versionProperty(content) === undefined) return content;
  const properties = { ...content.metadata?.properties, [property]: `${version}` };
  return { ...content, metadata: { ...content.metadata, properties } };
}

/** Removes the version property for comparisons, since it differs in each version. The result is cached per schema. */
export function withoutVersionProperty<Content extends SchemaContent>(content: Content): Content {
  if (versionProperty(content) === undefined) return content;
  const known = (plain.get(content) as Content | undefined) ?? withoutProperty(content);
  plain.set(content, known);
  return known;
}

const plain = new WeakMap<SchemaContent, SchemaContent>();

function withoutProperty<Content extends SchemaContent>(content: Content): Content {
  const { [property]: _, ...properties } = content.metadata?.properties ?? {};
  const metadata = { ...content.metadata, properties };
  return { ...content, metadata: isEmptyMetadata(metadata) ? undefined : metadata };
}

export function isEmptyMetadata({ tags = {}, properties = {}, sensitive = [] }: Metadata): boolean {
  return [tags, properties, sensitive].every((each) => Object.keys(each).length === 0);
}
