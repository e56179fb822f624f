import { type Extension, parseExtension } from './extension.ts';
import { blocksOf, type Line, parseLine } from './schema-line.ts';
import { parseVersions, type VersionRange } from './version-range.ts';

/** The parsed schemas, whose format is described in engine/protocol/schemas/README.md. */
export interface Schema {
  readonly apis: Api[];
  readonly messages: Message[];
}

export interface Api {
  readonly key: number;
  readonly name: string;
  readonly listeners: string[];
  readonly stable: VersionRange;
  /** The versions that a broker advertises in ApiVersions, or null if it omits the API. */
  readonly advertised: VersionRange | null;
  readonly withTelemetryReceiver: boolean;
  readonly clusterAction: boolean;
  readonly forwardable: boolean;
}

export const messageKinds = [
  'request',
  'response',
  'header',
  'data',
  'metadata-record',
  'remote-log-record',
  'coordinator-key',
  'coordinator-value',
] as const;
export type MessageKind = (typeof messageKinds)[number];

export interface Message {
  readonly kind: MessageKind;
  /** The schema file's name, without its directory or extension. */
  readonly source: string;
  /** The API key of a request or response, or the type number of a record. */
  readonly key: number | null;
  readonly name: string;
  readonly versions: VersionRange;
  readonly flexible: VersionRange | null;
  readonly fields: Field[];
  /** All structs of the message by name, including inline ones. */
  readonly structs: Map<string, Struct>;
  /** Millrace's own tagged fields. `fields` and `structs` hold only what Apache Kafka has. */
  readonly extensions: Extension[];
}

export interface Struct {
  readonly name: string;
  readonly fields: Field[];
}

export const primitives = [
  'bool',
  'int8',
  'int16',
  'uint16',
  'int32',
  'uint32',
  'int64',
  'float64',
  'string',
  'uuid',
  'bytes',
  'records',
] as const;

export interface Field {
  readonly name: string;
  /** A primitive or a struct name. For an array, this is the element type. */
  readonly type: string;
  readonly array: boolean;
  readonly struct: boolean;
  readonly versions: VersionRange;
  readonly nullable: VersionRange | null;
  readonly tag: number | null;
  /** The versions in which this field is compact, or undefined if they are the message's flexible versions. */
  readonly flexible: VersionRange | null | undefined;
  readonly key: boolean;
  readonly ignorable: boolean;
  /** The default as written: null, true, a number or a JSON string. If undefined, the type's default applies. */
  readonly default: string | undefined;
}

/** Parses one schema file into `schema`. Throws with file and line on anything it does not understand. */
export function parseSchema(path: string, text: string, schema: Schema): void {
  const source = path.replace(/^.*\//, '').replace(/\.schema$/, '');
  const lines = text.split('\n').flatMap((raw, index) => parseLine(raw, `${path}:${index + 1}`));
  let api: Api | null = null;
  for (const [head, body] of blocksOf(lines, 0)) {
    if (head.words[0] === 'api') schema.apis.push((api = parseApi(head, body)));
    else schema.messages.push(parseMessage(head, body, source, api));
  }
}

function parseApi(head: Line, body: Line[]): Api {
  const words = (name: string): string[] | undefined => body.find((line) => line.words[0] === name)?.words.slice(1);
  const known = ['listeners', 'stable', 'advertised', 'cluster-action', 'forwardable'];
  for (const line of body) if (!known.includes(line.words[0]!)) throw new Error(`${line.where}: unknown property`);
  const stable = parseVersions(words('stable')?.[0] ?? 'none');
  if (stable === null) throw new Error(`${head.where}: an api needs stable versions`);
  const advertised = words('advertised')?.[0] ?? 'none';
  return {
    key: Number(head.words[1]),
    name: head.words[2]!,
    listeners: words('listeners') ?? [],
    stable,
    advertised: advertised === 'with-telemetry-receiver' ? null : parseVersions(advertised),
    withTelemetryReceiver: advertised === 'with-telemetry-receiver',
    clusterAction: words('cluster-action') !== undefined,
    forwardable: words('forwardable') !== undefined,
  };
}

function parseMessage(head: Line, body: Line[], source: string, api: Api | null): Message {
  const words = head.words.slice();
  const kind = messageKinds.find((known) => known === words[0]);
  if (kind === undefined) throw new Error(`${head.where}: unknown kind ${words[0]}`);
  const key = /^\d+$/.test(words[1]!) ? Number(words.splice(1, 1)[0]) : api === null ? null : api.key;
  if (words[2] !== 'versions' || words[4] !== 'flexible')
    throw new Error(`${head.where}: versions and flexible expected`);
  const versions = parseVersions(words[3]!);
  if (versions === null) throw new Error(`${head.where}: a message needs versions`);
  const structs = new Map<string, Struct>();
  const extensions: Extension[] = [];
  const name = words[1]!;
  const fields = parseFields(name, body, 1, { structs, extensions });
  const message = {
    kind,
    source,
    key,
    name,
    versions,
    flexible: parseVersions(words[5]!),
    fields,
    structs,
    extensions,
  };
  if (extensions.length > 0 && message.flexible === null) {
    throw new Error(`${head.where}: an extension needs a flexible version`);
  }
  for (const struct of [{ name: message.name, fields }, ...structs.values()]) {
    for (const field of struct.fields) {
      if (field.struct && !structs.has(field.type)) throw new Error(`${head.where}: no struct ${field.type}`);
    }
  }
  return message;
}

/** Returns the fields of the struct `owner`, and adds the structs and extensions among them to the message. */
function parseFields(
  owner: string,
  lines: readonly Line[],
  indent: number,
  message: Pick<Message, 'structs' | 'extensions'>,
): Field[] {
  const fields: Field[] = [];
  const addStruct = (name: string, line: Line, body: readonly Line[]): void => {
    const struct = { name, fields: parseFields(name, body, indent + 1, message) };
    if (message.structs.has(name)) throw new Error(`${line.where}: ${name} is there twice`);
    message.structs.set(name, struct);
  };
  for (const [line, body] of blocksOf(lines, indent)) {
    if (line.words[0] === 'struct') addStruct(line.words[1]!, line, body);
    else if (line.words[0] === 'extension')
      message.extensions.push(parseExtension(owner, line, body, message.extensions));
    else {
      const field = parseField(line);
      if (body.length > 0) addStruct(field.type, line, body);
      fields.push(field);
    }
  }
  return fields;
}

function parseField(line: Line): Field {
  const [name, typeText, versionsText, ...rest] = line.words;
  const array = typeText!.startsWith('[]');
  const type = array ? typeText!.slice(2) : typeText!;
  const struct = /^[A-Z]/.test(type);
  if (!struct && !primitives.some((known) => known === type)) throw new Error(`${line.where}: unknown type ${type}`);
  const versions = parseVersions(versionsText!);
  if (versions === null) throw new Error(`${line.where}: a field needs versions`);
  let nullable: VersionRange | null = null;
  let tag: number | null = null;
  let flexible: VersionRange | null | undefined;
  let key = false;
  let ignorable = false;
  while (rest.length > 0) {
    const word = rest.shift();
    if (word === 'nullable') nullable = parseVersions(rest.shift()!);
    else if (word === 'flexible') flexible = parseVersions(rest.shift()!);
    else if (word === 'tag') tag = Number(rest.shift());
    else if (word === 'key') key = true;
    else if (word === 'ignorable') ignorable = true;
    else throw new Error(`${line.where}: unknown word ${word}`);
  }
  return { name: name!, type, array, struct, versions, nullable, tag, flexible, key, ignorable, default: line.default };
}
