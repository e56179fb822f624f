import { RawNumber } from '../../http/json-text.ts';
import type { DescribedRecord } from '../../shared/readable.ts';

/**
 * The field that contains the text as a whole word, such as `key`, `value.order.id` or `headers.trace-id`, or null. For
 * example, 512 matches `512` and `orders/512`, but not `5123`.
 */
export function mentionIn(record: DescribedRecord, text: string): string | null {
  const inHeader = record.headers.find(({ value }) => hasWord(Buffer.from(value ?? '', 'base64').toString(), text));
  return (
    matchPath(record.key, text, 'key') ??
    matchPath(record.value, text, 'value') ??
    (inHeader === undefined ? null : `headers.${inHeader.name}`)
  );
}

/** The recursion is bounded, because `readJsonText` and the schema codecs limit the depth. */
function matchPath(value: unknown, text: string, path: string): string | null {
  if (value === null || value === undefined) return null;
  if (typeof value !== 'object' || value instanceof RawNumber) return hasWord(String(value), text) ? path : null;
  for (const [name, each] of Object.entries(value)) {
    const found = matchPath(each, text, Array.isArray(value) ? `${path}[${name}]` : `${path}.${name}`);
    if (found !== null) return found;
  }
  return null;
}

function hasWord(text: string, word: string): boolean {
  for (let at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
    if (!isPartOfWord(text[at - 1]) && !isPartOfWord(text[at + word.length])) return true;
  }
  return false;
}

function isPartOfWord(sign: string | undefined): boolean {
  return sign !== undefined && /[\p{L}\p{N}]/u.test(sign);
}
