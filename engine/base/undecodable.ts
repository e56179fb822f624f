/**
 * Files are read as UTF-8. `TextDecoder` drops a byte order mark and replaces invalid bytes with U+FFFD, so a reader can
 * refuse a value that has them, while those in a comment do no harm.
 */

/** NUL counts too, because UTF-16 without a byte order mark is otherwise valid UTF-8. */
export function isUndecodable(text: string): boolean {
  return text.includes('\ufffd') || text.includes('\0');
}

/** Follows the name of the file, the line or the field. */
export const notUtf8 = 'is not UTF-8 text: save the file as UTF-8, not as ISO-8859-1 or UTF-16';
