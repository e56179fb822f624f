import { HttpError } from '../../../common/http-error.ts';
import { type EmbeddedFormat, embeddedFormats } from '../embedded.ts';

export const restContentType = 'application/vnd.kafka.v2+json';

/** The format in a content type like `application/vnd.kafka.avro.v2+json`; undefined if it has none. Throws HttpError. */
export function formatOf(header: string | null): EmbeddedFormat | undefined {
  const [type, name, version] = /application\/vnd\.kafka\.(?:([a-z]+)\.)?v(\d+)\+json/i.exec(header ?? '') ?? [];
  if (type === undefined) return undefined;
  const format = embeddedFormats.find((each) => each === name?.toLowerCase());
  const isKnown = version === '2' && (name === undefined || format !== undefined);
  if (!isKnown) throw new HttpError(415, `HTTP 415 Unsupported Media Type: ${type}`);
  return format;
}

export function contentTypeOf(format: EmbeddedFormat): string {
  return `application/vnd.kafka.${format}.v2+json`;
}
