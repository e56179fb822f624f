import { refused } from '../../../common/schemas/errors.ts';
import { InvalidSchema } from '../schema-format.ts';
import { Definitions } from './definitions.ts';
import {
  type Extension,
  type Field,
  fieldsOf,
  isMapEntry,
  lastFieldNumber,
  type Message,
  type Reserved,
} from './model.ts';
import { groupsOf, nameIn } from './name-table.ts';
import { isScalar, type Scalar } from './scalars.ts';

const noKeys: ReadonlySet<string> = new Set(['bytes', 'double', 'float'] satisfies Scalar[]);
/** The field numbers reserved by Protobuf. */
const protobufsOwn = { first: 19_000, last: 19_999 };

/**
 * Throws InvalidSchema for a missing type, or for a new schema whose messages would be undecodable. Like Confluent's
 * registry, it accepts much that compilers reject.
 */
export function check(definitions: Definitions, isNew: boolean): void {
  const { file } = definitions;
  const types = (fields: readonly Field[], scope: string): void => {
    for (const { name, type, keyType } of fields) {
      if (keyType !== null && (!isScalar(keyType) || noKeys.has(keyType)))
        throw new InvalidSchema(`${keyType} can't be the type of the keys of ${nameIn(scope, name)}`);
      if (!isScalar(type)) definitions.type(type, scope);
    }
  };
  const extensions = (all: readonly Extension[], scope: string): void => {
    for (const { extended, fields } of all) {
      definitions.type(extended, scope);
      types(fields, scope);
    }
  };
  const message = (each: Message, scope: string): void => {
    const fields = fieldsOf(each);
    types(fields, scope);
    extensions(each.extensions, scope);
    if (isNew && !isMapEntry(each)) checkFields(each, fields, scope);
    for (const inner of [...each.messages, ...groupsOf(each)]) message(inner, nameIn(scope, inner.name));
  };
  extensions(file.extensions, file.package);
  for (const { name, methods } of file.services) {
    for (const { input, output } of methods)
      for (const type of [input, output]) definitions.type(type, nameIn(file.package, name));
  }
  if (isNew) checkNames([...file.messages, ...file.enums, ...file.services], file.package);
  for (const each of file.messages) message(each, nameIn(file.package, each.name));
}

/** Throws HttpError if the file uses a type of a reference that it imports neither directly nor through `import public`. */
export function checkImports({ file, references }: Definitions): void {
  const imported = new Set(file.imports.map(({ name }) => name));
  // The loop also visits the names that it adds.
  for (const name of imported) {
    for (const each of references.get(name)?.imports ?? []) if (each.kind === 'public') imported.add(each.name);
  }
  try {
    check(new Definitions(file, new Map([...references].filter(([name]) => imported.has(name)))), false);
  } catch (error) {
    throw error instanceof InvalidSchema ? refused.invalidSchema(`an import is missing: ${error.message}`) : error;
  }
}

function checkFields(message: Message, fields: readonly Field[], scope: string): void {
  const groups = [...message.groups, ...message.oneofs.flatMap((oneof) => oneof.groups)];
  checkNames([...fields, ...message.oneofs, ...message.messages, ...message.enums], scope);
  const numbers = new Set<number>();
  for (const { number } of [...fields, ...groups]) {
    const isOwn = number >= protobufsOwn.first && number <= protobufsOwn.last;
    if (number < 1 || number > lastFieldNumber || isOwn)
      throw new InvalidSchema(`${scope} can't have a field ${number}`);
    if (numbers.has(number)) throw new InvalidSchema(`${scope} has two fields with number ${number}`);
    numbers.add(number);
  }
  checkReserved(message.reserved.flat(), fields, scope);
}

function checkReserved(reserved: readonly Reserved[], fields: readonly Field[], scope: string): void {
  const names = new Set(reserved.filter((each) => typeof each === 'string'));
  const ranges = reserved
    .filter((each) => typeof each !== 'string')
    .map((each) => (typeof each === 'number' ? { first: each, last: each } : each))
    .sort((a, b) => a.first - b.first);
  let [next, highest] = [0, -Infinity];
  for (const { name, number } of fields.toSorted((a, b) => a.number - b.number)) {
    while (next < ranges.length && ranges[next]!.first <= number) highest = Math.max(highest, ranges[next++]!.last);
    if (number <= highest || names.has(name))
      throw new InvalidSchema(`${scope} has reserved the number or name of its field ${name}`);
  }
}

function checkNames(named: readonly { readonly name: string }[], scope: string): void {
  const names = new Set<string>();
  for (const { name } of named) {
    if (names.has(name)) throw new InvalidSchema(`${nameIn(scope, name)} is defined twice`);
    names.add(name);
  }
}
