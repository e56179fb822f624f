import { InvalidSchema } from '../schema-format.ts';
import { knownFiles } from './known-files.ts';
import type { ProtoFile } from './model.ts';
import { type DefinedExtension, type Definition, NameTable, resolveName } from './name-table.ts';

/** A file's definitions, plus those visible from its imports and the well-known files. */
export class Definitions {
  readonly file: ProtoFile;
  /** By import path, in dependency order. */
  readonly references: ReadonlyMap<string, ProtoFile>;
  private readonly own = new NameTable();

  constructor(file: ProtoFile, references: ReadonlyMap<string, ProtoFile>) {
    this.file = file;
    this.references = references;
    for (const [name, each] of references) this.own.add(each, name);
    this.own.add(file, '');
  }

  /** Looks up a file by import path. The empty path is this file. */
  fileNamed(name: string): ProtoFile | undefined {
    return name === '' ? this.file : (this.references.get(name) ?? knownFiles().files.get(name));
  }

  /** Resolves a type name within `scope`, the full name of a message or package. */
  find(name: string, scope: string): Definition | undefined {
    return resolveName(name, scope, (full) => this.own.types.get(full) ?? knownFiles().names.types.get(full));
  }

  /** Throws InvalidSchema if there is none. */
  type(name: string, scope: string): Definition {
    const found = this.find(name, scope);
    if (found !== undefined) return found;
    const missing = this.file.imports.find((each) => this.fileNamed(each.name) === undefined);
    if (missing === undefined)
      throw new InvalidSchema(`there is no type ${name} in ${scope === '' ? 'the file' : scope}`);
    throw new InvalidSchema(
      `there is no type ${name}, and the schema imports ${missing.name}, which is not one of its references`,
    );
  }

  extension(name: string, scope: string): DefinedExtension | undefined {
    return resolveName(name, scope, (full) => this.own.extensions.get(full) ?? knownFiles().names.extensions.get(full));
  }

  /** All extensions of the message with this full name. */
  *extensionsOf(message: string): Generator<DefinedExtension> {
    for (const table of [this.own, knownFiles().names]) {
      for (const each of table.extensions.values())
        if (this.find(each.extended, each.scope)?.fullName === message) yield each;
    }
  }
}
