/** The `extension` lines of a schema: Millrace's own tagged fields, as engine/protocol/schemas/README.md describes them. */
import { blocksOf, type Line } from './schema-line.ts';

export interface Extension {
  /** The struct or message that carries the extension. */
  readonly owner: string;
  readonly tag: number;
  readonly field: ExtensionField;
  /** A one-sentence description for the API reference. */
  readonly about: string;
  /** The private API that the extension belongs to, or null if it extends the API that carries it. */
  readonly privateApi: string | null;
  /** Whether unknown trailing bytes are ignored. */
  readonly isExtensible: boolean;
  /** Malformed data is decoded as null. */
  readonly isLenient: boolean;
  /** For the `json` type: the exported type, and the file in engine/protocol that defines it and its shape. */
  readonly json: { readonly type: string; readonly file: string } | null;
}

export interface ExtensionField {
  readonly name: string;
  /** A primitive or a struct name. For an array, this is the element type. */
  readonly type: string;
  readonly array: boolean;
  readonly nullable: boolean;
  /** The fields of a struct; empty for a primitive. */
  readonly fields: readonly ExtensionField[];
}

/** The minimum size of each primitive that a struct of an extension may have. */
export const primitiveBytes: Readonly<Record<string, number>> = {
  bool: 1,
  int16: 2,
  uint16: 2,
  int32: 4,
  int64: 8,
  int64Number: 8,
  uuid: 16,
  string: 1,
  bytes: 1,
  records: 1,
};

/** Apache Kafka numbers its tags from 0, so ours stay far above. */
const minTag = 10_000;

/** Throws with file and line. `earlier` holds the extensions of the message so far. */
export function parseExtension(
  owner: string,
  head: Line,
  body: readonly Line[],
  earlier: readonly Extension[],
): Extension {
  const [, name = '', type = '', ...words] = head.words;
  const invalid = (why: string) => new Error(`${head.where}: ${why}`);
  const flag = (word: string): boolean => words.includes(word) && words.splice(words.indexOf(word), 1).length > 0;
  const option = (word: string): string | null =>
    words.includes(word) ? (words.splice(words.indexOf(word), 2)[1] ?? null) : null;
  const [tag, privateApi, file] = [Number(option('tag')), option('api'), option('from')];
  const [isExtensible, isLenient] = [flag('extensible'), flag('lenient')];
  if (words.length > 0) throw invalid(`unknown word ${words[0]}`);
  if (!Number.isInteger(tag) || tag < minTag) throw invalid(`an extension needs a tag of at least ${minTag}`);
  if (earlier.some((each) => each.owner === owner && each.tag === tag)) throw invalid(`${owner} has this tag twice`);
  const [first, ...lines] = body;
  if (first?.words[0] !== 'about') throw invalid('an extension needs an `about` line first');
  const jsonType = /^json<(\w+)>$/.exec(type)?.[1];
  if ((jsonType === undefined) !== (file === null)) throw invalid('`json<Type>` and `from` go together');
  const json = jsonType === undefined || file === null ? null : { type: jsonType, file };
  const field =
    json !== null || type === 'flag'
      ? { name, type: json === null ? type : 'json', array: false, nullable: false, fields: [] }
      : parseField({ ...head, words: [name, type] }, lines);
  return { owner, tag, field, about: first.words.slice(1).join(' '), privateApi, isExtensible, isLenient, json };
}

function parseField(line: Line, body: readonly Line[]): ExtensionField {
  const [name = '', typeText = '', ...words] = line.words;
  const array = typeText.startsWith('[]');
  const type = array ? typeText.slice(2) : typeText;
  const fields = blocksOf(body, line.indent + 1).map(([head, lines]) => parseField(head, lines));
  const isKnown = fields.length > 0 ? /^[A-Z]/.test(type) : Object.hasOwn(primitiveBytes, type);
  if (!isKnown) throw new Error(`${line.where}: unknown type ${type}`);
  const nullable = words[0] === 'nullable' && !array && (type === 'string' || fields.length > 0);
  if (words.length > Number(nullable)) throw new Error(`${line.where}: unknown word ${words.at(-1)}`);
  return { name, type, array, nullable, fields };
}

/** Returns all struct fields in the tree rooted at `field`. */
export function structsOf(field: ExtensionField): ExtensionField[] {
  return field.fields.length === 0 ? [] : [field, ...field.fields.flatMap(structsOf)];
}
