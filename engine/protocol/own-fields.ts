/** Tagged fields that only Millrace knows. Other brokers and clients pass over them. */
import type { UnknownTaggedField } from './types.ts';
import { decodeUtf8 } from './utf8.ts';
import { utf8 } from './utf8-bytes.ts';

export type TaggedFields = readonly UnknownTaggedField[];

export function taggedData(fields: TaggedFields, tag: number): Uint8Array | undefined {
  return fields.find((field) => field.tag === tag)?.data;
}

/** A request asks with an empty field, and the response has JSON under the same tag. */
export class JsonField<Answer> {
  readonly question: TaggedFields;
  private readonly tag: number;

  constructor(tag: number) {
    this.tag = tag;
    this.question = [{ tag, data: new Uint8Array(0) }];
  }

  isAsked(fields: TaggedFields): boolean {
    return taggedData(fields, this.tag) !== undefined;
  }

  write(answer: Answer): TaggedFields {
    return [{ tag: this.tag, data: utf8(JSON.stringify(answer)) }];
  }

  /** Null if the field is not there. */
  read(fields: TaggedFields): Answer | null {
    const data = taggedData(fields, this.tag);
    return data === undefined ? null : (JSON.parse(decodeUtf8(data, 0, data.length)) as Answer);
  }
}
