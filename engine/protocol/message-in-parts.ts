import { assert } from '../base/assert.ts';
import { encodeResponse } from './encode-response.ts';
import { emptyBytes } from './types.ts';
import { type DeferredList, Writer } from './writer.ts';

/** Yields a list's elements in parts, and returns the last part. A part is not retained once the next is requested. */
export type Parts<T> = Iterator<readonly T[], readonly T[], undefined>;

/** Splits elements into parts of size `max` or slightly more, as measured by `sizeOf`. */
export function* inParts<T>(
  elements: Iterable<T>,
  max: number,
  sizeOf: (element: T) => number = () => 1,
): Generator<T[], T[], undefined> {
  let part: T[] = [];
  let size = 0;
  for (const element of elements) {
    part.push(element);
    size += sizeOf(element);
    if (size < max) continue;
    yield part;
    part = [];
    size = 0;
  }
  return part;
}

/** Tracks the lists, at any depth of a message, that are too long to build at once. */
export class ListsInParts {
  private remainders: Map<readonly unknown[], Parts<unknown>> | undefined;

  /** Returns the first part, which is the placeholder for the whole list in the message. */
  of<T>(parts: Parts<T>): readonly T[] {
    const { done, value } = parts.next();
    if (done !== true) {
      this.remainders ??= new Map();
      this.remainders.set(value, parts);
    }
    return value;
  }

  /** Whether the message is complete as it is: each list had one part. */
  get areComplete(): boolean {
    return this.remainders === undefined || this.remainders.size === 0;
  }

  has(first: readonly unknown[]): boolean {
    return this.remainders?.has(first) === true;
  }

  /** Returns the remaining parts of a list. */
  takeRest(first: readonly unknown[]): Parts<unknown> {
    const rest = this.remainders?.get(first);
    assert(rest !== undefined, 'a list has one rest');
    this.remainders?.delete(first);
    return rest;
  }
}

interface Encoder<T> {
  encode(writer: Writer, message: T, version: number): void;
}

/** Encodes a message whose lists are built in parts. The bytes are the same as for the complete message. */
export class MessageInParts {
  private readonly lists: ListsInParts;
  /** Called with the message, and then with each further part as it is built. */
  private readonly onPart: (part: object) => void;
  private readonly writer = new Writer();
  private readonly segments: Uint8Array[] = [];

  constructor(lists: ListsInParts, made: (part: object) => void) {
    this.lists = lists;
    this.onPart = made;
    this.writer.deferLists(lists);
  }

  /** Yields after each part; returns the segments, the first of which begins with `headerBytes` for a header. */
  *encode<T>(
    codec: Encoder<T>,
    message: T,
    version: number,
    headerBytes: number,
  ): Generator<undefined, readonly Uint8Array[], undefined> {
    this.onPart(message as object);
    yield* this.write((writer) => {
      writer.skip(headerBytes);
      codec.encode(writer, message, version);
    });
    assert(this.lists.areComplete, 'a list in parts was not written');
    return this.segments;
  }

  /** Runs `encode`, and fills in the lists that it omits. */
  private *write(encode: (writer: Writer) => void): Generator<undefined, void, undefined> {
    const { writer, segments } = this;
    encode(writer.reset());
    const leftOut = writer.takeDeferred();
    // Copy the segments, because the writer's buffer is reused.
    const written = writer.segments().map((segment) => segment.slice());
    let from = 0;
    for (const list of leftOut) {
      segments.push(...written.slice(from, list.at));
      from = list.at;
      yield* this.writeList(list);
    }
    segments.push(...written.slice(from));
  }

  private *writeList(list: DeferredList): Generator<undefined, void, undefined> {
    const { version, compact, write } = list;
    const elements: Encoder<readonly unknown[]> = {
      encode: (writer, part) => {
        for (const element of part) write(writer, element, version);
      },
    };
    const countAt = this.segments.push(emptyBytes) - 1;
    const rest = this.lists.takeRest(list.first);
    let count = 0;
    let part = list.first;
    for (let isLast = false; ; ) {
      count += part.length;
      const some = part;
      yield* this.write((writer) => encodeResponse(elements, writer, some, version));
      if (isLast) break;
      yield;
      const next = rest.next();
      isLast = next.done === true;
      part = next.value;
      this.onPart(part);
    }
    const counted = new Writer(new Uint8Array(maxCountBytes));
    counted.count(count, compact);
    this.segments[countAt] = counted.toBytes();
  }
}

const maxCountBytes = 5;
