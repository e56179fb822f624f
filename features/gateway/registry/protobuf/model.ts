/**
 * The common model of a Protobuf file, whether read from source, a descriptor, or the text that clients print from a
 * descriptor. Type names are kept as written, and `Definitions` resolves them.
 */
export interface ProtoFile {
  readonly syntax: 'proto2' | 'proto3' | null;
  readonly edition: string | null;
  /** Empty if the file has none. */
  readonly package: string;
  readonly imports: readonly Import[];
  readonly options: readonly Option[];
  readonly messages: readonly Message[];
  readonly enums: readonly Enum[];
  readonly extensions: readonly Extension[];
  readonly services: readonly Service[];
}

export interface Import {
  readonly name: string;
  readonly kind: 'plain' | 'public' | 'weak';
}

export interface Message {
  readonly name: string;
  readonly reserved: readonly (readonly Reserved[])[];
  readonly options: readonly Option[];
  /** The fields outside oneofs. */
  readonly fields: readonly Field[];
  readonly oneofs: readonly OneOf[];
  readonly groups: readonly Group[];
  readonly extensionRanges: readonly ExtensionRange[];
  readonly extensions: readonly Extension[];
  readonly messages: readonly Message[];
  readonly enums: readonly Enum[];
}

/** A name, a number or an inclusive range. */
export type Reserved = string | number | Range;

export interface Range {
  readonly first: number;
  readonly last: number;
}

export type Label = 'optional' | 'required' | 'repeated';

export interface Field {
  readonly name: string;
  readonly number: number;
  /** Null if none is written. */
  readonly label: Label | null;
  /** For a map, the value type. */
  readonly type: string;
  readonly keyType: string | null;
  /** `default` and `json_name` come last. */
  readonly options: readonly Option[];
}

export interface OneOf {
  readonly name: string;
  readonly options: readonly Option[];
  readonly fields: readonly Field[];
  readonly groups: readonly Group[];
}

/** A proto2 group, which declares a field and its type together. */
export interface Group {
  readonly number: number;
  readonly label: Label | null;
  readonly options: readonly Option[];
  readonly message: Message;
}

export interface ExtensionRange {
  readonly ranges: readonly (number | Range)[];
  readonly options: readonly Option[];
}

/** Fields that are added to a message of any file, for example to the options of fields. */
export interface Extension {
  readonly extended: string;
  readonly fields: readonly Field[];
}

export interface Enum {
  readonly name: string;
  readonly reserved: readonly (readonly Reserved[])[];
  readonly options: readonly Option[];
  readonly values: readonly EnumValue[];
}

export interface EnumValue {
  readonly name: string;
  readonly number: number;
  readonly options: readonly Option[];
}

export interface Service {
  readonly name: string;
  readonly options: readonly Option[];
  readonly methods: readonly Method[];
}

export interface Method {
  readonly name: string;
  readonly input: string;
  readonly output: string;
  readonly isInputStream: boolean;
  readonly isOutputStream: boolean;
  readonly options: readonly Option[];
}

export interface Option {
  /** More than one part names a field within the option. */
  readonly name: readonly OptionPart[];
  readonly value: OptionValue;
}

export interface OptionPart {
  readonly name: string;
  /** A custom option, written in parentheses. */
  readonly isExtension: boolean;
}

export type OptionValue =
  | { readonly kind: 'text'; readonly text: string }
  /** A number, true, false, or a value of an enum. */
  | { readonly kind: 'word'; readonly word: string }
  /** The names of extensions are in brackets. */
  | { readonly kind: 'map'; readonly entries: ReadonlyMap<string, OptionValue> }
  | { readonly kind: 'list'; readonly items: readonly OptionValue[] };

/** The highest field and enum numbers, which are written as `max`. */
export const lastFieldNumber = 536_870_911;
export const lastEnumNumber = 2_147_483_647;

/** A mutable version of a type, for use while it is being built. */
export type Draft<Of> = {
  -readonly [Key in keyof Of]: Of[Key] extends readonly (infer Item)[] ? Item[] : Of[Key];
};

export function newMessage(name: string): Draft<Message> {
  return {
    name,
    reserved: [],
    options: [],
    fields: [],
    oneofs: [],
    groups: [],
    extensionRanges: [],
    extensions: [],
    messages: [],
    enums: [],
  };
}

/** The value of a built-in option, or undefined. The last occurrence wins. */
export function plainOption(options: readonly Option[], wanted: string): string | undefined {
  const found = options.findLast(({ name }) => name.length === 1 && name[0]!.name === wanted && !name[0]!.isExtension);
  if (found?.value.kind === 'text') return found.value.text;
  return found?.value.kind === 'word' ? found.value.word : undefined;
}

/** Compilers turn each map into a repeated entry message with a key and a value. */
export function isMapEntry(message: Message): boolean {
  return plainOption(message.options, 'map_entry') === 'true';
}

/** A field's default JSON name. */
export function jsonName(field: string): string {
  return field.replace(/_+(.?)/g, (_, next: string) => next.toUpperCase());
}

/** Treats a single value as a one-element list. */
export function itemsOf(value: OptionValue): readonly OptionValue[] {
  return value.kind === 'list' ? value.items : [value];
}

/** A message's fields, including those in oneofs. */
export function fieldsOf({ fields, oneofs }: Message): Field[] {
  return [...fields, ...oneofs.flatMap((oneof) => oneof.fields)];
}
