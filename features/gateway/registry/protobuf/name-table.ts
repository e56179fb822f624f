import type { Enum, Field, Message, ProtoFile } from './model.ts';

/** A message or an enum. */
export interface Definition {
  /** Without a leading dot. */
  readonly fullName: string;
  readonly package: string;
  /** The import path; empty for the schema itself. */
  readonly file: string;
  readonly message: Message | null;
  readonly enum: Enum | null;
}

export interface DefinedExtension {
  readonly fullName: string;
  readonly file: string;
  readonly field: Field;
  /** As it was written within `scope`. */
  readonly extended: string;
  readonly scope: string;
}

/** Definitions by fully qualified name. */
export class NameTable {
  readonly types = new Map<string, Definition>();
  readonly extensions = new Map<string, DefinedExtension>();

  /** A later definition replaces an earlier one with the same name. */
  add(from: ProtoFile, file: string): void {
    this.addWithin(from.package, from, from.package, file);
  }

  private addWithin(scope: string, of: Pick<Message, 'messages' | 'enums' | 'extensions'>, pkg: string, file: string) {
    const place = { package: pkg, file };
    for (const each of of.enums) {
      const fullName = nameIn(scope, each.name);
      this.types.set(fullName, { ...place, fullName, message: null, enum: each });
    }
    for (const { extended, fields } of of.extensions) {
      for (const field of fields) {
        const fullName = nameIn(scope, field.name);
        this.extensions.set(fullName, { fullName, file, field, extended, scope });
      }
    }
    for (const message of of.messages) this.addMessage(nameIn(scope, message.name), message, pkg, file);
  }

  private addMessage(fullName: string, message: Message, pkg: string, file: string): void {
    this.types.set(fullName, { fullName, package: pkg, file, message, enum: null });
    this.addWithin(fullName, message, pkg, file);
    for (const group of groupsOf(message)) this.addMessage(nameIn(fullName, group.name), group, pkg, file);
  }
}

export function nameIn(scope: string, name: string): string {
  return scope === '' ? name : `${scope}.${name}`;
}

/** The types of all groups of a message. */
export function groupsOf({ groups, oneofs }: Message): Message[] {
  return [...groups, ...oneofs.flatMap((oneof) => oneof.groups)].map(({ message }) => message);
}

/** Resolves a name from the innermost scope outward. A leading dot makes it fully qualified. */
export function resolveName<Found>(name: string, scope: string, get: (fullName: string) => Found | undefined) {
  if (name.startsWith('.')) return get(name.slice(1));
  for (let at = scope; at !== ''; at = at.slice(0, Math.max(0, at.lastIndexOf('.')))) {
    const found = get(`${at}.${name}`);
    if (found !== undefined) return found;
  }
  return get(name);
}
