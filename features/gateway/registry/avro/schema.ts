/** Avro schemas with their names resolved. */
export const primitives = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const;
export type Primitive = (typeof primitives)[number];

/** Fields of a schema that Avro does not define. */
export type Properties = Readonly<Record<string, unknown>>;

interface Named {
  /** The fully qualified name. */
  readonly name: string;
  /** Fully qualified. */
  readonly aliases: readonly string[];
  readonly doc: string | undefined;
  readonly properties: Properties;
}

export interface AvroRecord extends Named {
  readonly kind: 'record';
  readonly isError: boolean;
  /** Filled after the record's name is known, because a record may contain itself. */
  readonly fields: AvroField[];
}

export interface AvroField {
  readonly name: string;
  readonly type: AvroSchema;
  readonly aliases: readonly string[];
  readonly doc: string | undefined;
  /** In an object, because `null` is a possible default. */
  readonly default: { readonly value: unknown } | undefined;
  readonly order: 'ascending' | 'descending' | 'ignore';
  readonly properties: Properties;
}

export interface AvroEnum extends Named {
  readonly kind: 'enum';
  readonly symbols: readonly string[];
  readonly default: string | undefined;
}

export interface AvroFixed extends Named {
  readonly kind: 'fixed';
  readonly size: number;
}

export interface AvroPrimitive {
  readonly kind: Primitive;
  readonly properties: Properties;
}

export interface AvroArray {
  readonly kind: 'array';
  readonly items: AvroSchema;
  readonly properties: Properties;
}

export interface AvroMap {
  readonly kind: 'map';
  readonly values: AvroSchema;
  readonly properties: Properties;
}

export interface AvroUnion {
  readonly kind: 'union';
  readonly branches: readonly AvroSchema[];
}

export type AvroNamed = AvroRecord | AvroEnum | AvroFixed;
export type AvroSchema = AvroNamed | AvroPrimitive | AvroArray | AvroMap | AvroUnion;

export function isNamed(schema: AvroSchema): schema is AvroNamed {
  return 'name' in schema;
}

export function shortName(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

/** A name with a dot has its namespace already. */
export function qualify(name: string, namespace: string): string {
  return name.includes('.') || namespace === '' ? name : `${namespace}.${name}`;
}

export function namespaceOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf('.')));
}
