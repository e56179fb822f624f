import { create, createFileRegistry, type DescMessage, type Registry } from '@bufbuild/protobuf';
import { type FileDescriptorProto, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { InvalidSchema } from '../schema-format.ts';
import { compile } from './compile.ts';
import type { Definitions } from './definitions.ts';
import { compiledKnownFile } from './known-files.ts';
import type { Message, ProtoFile } from './model.ts';
import { nameIn } from './name-table.ts';

/** The messages of a schema, linked with all types that they use. */
export class LinkedMessages {
  readonly registry: Registry;
  private readonly definitions: Definitions;

  /** Throws InvalidSchema for an import cycle. */
  constructor(definitions: Definitions, ownName: string) {
    this.definitions = definitions;
    const file: FileDescriptorProto[] = [];
    const isDone = new Map<string, boolean>();
    const add = (compiled: FileDescriptorProto): void => {
      isDone.set(compiled.name, false);
      for (const name of compiled.dependency) {
        if (isDone.get(name) === false) throw new InvalidSchema(`${compiled.name} and ${name} import each other`);
        if (!isDone.has(name)) add(this.compiled(name));
      }
      isDone.set(compiled.name, true);
      file.push(compiled);
    };
    add(compile(definitions.file, ownName, definitions));
    this.registry = createFileRegistry(create(FileDescriptorSetSchema, { file }));
  }

  private compiled(name: string): FileDescriptorProto {
    const known = this.definitions.references.has(name) ? undefined : compiledKnownFile(name);
    return known ?? compile(this.definitions.fileNamed(name)!, name, this.definitions);
  }

  /** Finds a message by its indexes, outermost first. */
  at(path: readonly number[]): DescMessage | undefined {
    const { package: pkg, messages } = this.definingFile();
    let [among, name]: [readonly Message[], string] = [messages, pkg];
    for (const index of path) {
      const found = among[index];
      if (found === undefined) return undefined;
      among = found.messages;
      name = nameIn(name, found.name);
    }
    return this.registry.getMessage(name);
  }

  /** If a file does nothing but import another one publicly, its messages are those of that file. */
  private definingFile(): ProtoFile {
    const { file } = this.definitions;
    const { messages, enums, services, extensions, imports } = file;
    const isEmpty = messages.length + enums.length + services.length + extensions.length === 0;
    const isWrapper = isEmpty && imports.length === 1 && imports[0]!.kind === 'public';
    return (isWrapper && this.definitions.fileNamed(imports[0]!.name)) || file;
  }
}
