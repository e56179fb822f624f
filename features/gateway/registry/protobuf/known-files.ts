import {
  type FileDescriptorProto,
  file_google_protobuf_any,
  file_google_protobuf_api,
  file_google_protobuf_descriptor,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_field_mask,
  file_google_protobuf_source_context,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_type,
  file_google_protobuf_wrappers,
} from '@bufbuild/protobuf/wkt';
import { knownTexts } from './known-texts.ts';
import type { Option, ProtoFile } from './model.ts';
import { NameTable } from './name-table.ts';
import { type Options, readCompiled } from './read-compiled.ts';
import { readText } from './read-text.ts';

/** The well-known descriptors that ship with the library. */
const compiled: ReadonlyMap<string, FileDescriptorProto> = new Map(
  [
    file_google_protobuf_any,
    file_google_protobuf_api,
    file_google_protobuf_descriptor,
    file_google_protobuf_duration,
    file_google_protobuf_empty,
    file_google_protobuf_field_mask,
    file_google_protobuf_source_context,
    file_google_protobuf_struct,
    file_google_protobuf_timestamp,
    file_google_protobuf_type,
    file_google_protobuf_wrappers,
  ].map(({ proto }) => [proto.name, proto]),
);

interface KnownFiles {
  readonly files: ReadonlyMap<string, ProtoFile>;
  readonly names: NameTable;
}

let known: KnownFiles | undefined;

/**
 * The files that Confluent's clients never send, because they are built into its registry. Loaded with the first
 * schema.
 */
export function knownFiles(): KnownFiles {
  if (known !== undefined) return known;
  const files = new Map<string, ProtoFile>();
  for (const [name, file] of compiled) files.set(name, readCompiled(file, readMapEntry));
  for (const [name, text] of Object.entries(knownTexts)) files.set(name, readText(text));
  const names = new NameTable();
  for (const [name, file] of files) names.add(file, name);
  known = { files, names };
  return known;
}

export function compiledKnownFile(name: string): FileDescriptorProto | undefined {
  return compiled.get(name);
}

/** `map_entry` is the only option in these files that affects their importers. */
function readMapEntry(options: Options | undefined): Option[] {
  if (options?.$typeName !== 'google.protobuf.MessageOptions' || !options.mapEntry) return [];
  return [{ name: [{ name: 'map_entry', isExtension: false }], value: { kind: 'word', word: 'true' } }];
}
