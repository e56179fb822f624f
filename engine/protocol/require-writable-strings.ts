import { ProtocolError } from './protocol-error.ts';
import { isWritable } from './utf8.ts';

/** Throws for text that grew when it was decoded, and no longer fits in a record or a response. */
export function requireWritableStrings(texts: readonly (string | null)[]): void {
  for (const text of texts) {
    if (!isWritable(text ?? ''))
      throw new ProtocolError('bad-length', 'a string with invalid UTF-8 is too long after decoding');
  }
}
