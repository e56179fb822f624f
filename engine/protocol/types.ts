import type { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

/** A tagged field (KIP-482) that is not in the schema. It is preserved and re-encoded in its original position. */
export interface UnknownTaggedField {
  readonly tag: number;
  readonly data: Uint8Array;
}

/** An encoder's input type, in which omitted fields take the schema's defaults. */
export type Init<T> = T extends string | number | bigint | boolean | null | undefined | Uint8Array
  ? T
  : T extends readonly (infer E)[]
    ? readonly Init<E>[]
    : { readonly [K in keyof T]?: Init<T[K]> | undefined };

/** Shared by all messages that have none. */
export const noTaggedFields: readonly UnknownTaggedField[] = Object.freeze([]);
export const emptyBytes: Uint8Array = new Uint8Array(0);
export const emptyList: readonly never[] = Object.freeze([]);

/** The common interface of the generated codec modules. */
export interface MessageCodec {
  readonly lowestVersion: number;
  readonly highestVersion: number;
  decode(reader: Reader, version: number): object;
  encode(writer: Writer, message: object, version: number): void;
}

/** Lazy codec imports by API key or record type. */
export type CodecLoaders = Readonly<Record<number, (() => Promise<MessageCodec>) | undefined>>;

/**
 * A field's name, its type (with the prefix `[]` for an array), its first and last version, and its default if it is
 * tagged.
 */
export type FieldShape = readonly [name: string, type: string, lowest: number, highest: number, left?: unknown];

/** The fields of a record as data, for code that shows them. */
export interface MessageShape {
  readonly fields: readonly FieldShape[];
  readonly structs?: Readonly<Record<string, readonly FieldShape[]>>;
}
