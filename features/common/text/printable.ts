import { stripVTControlCharacters } from 'node:util';

/** Removes control characters, which would let user-supplied names move the cursor. */
export function printable(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is removed
  return stripVTControlCharacters(text).replace(/[\u0000-\u001f\u007f-\u009f]/g, '\u{fffd}');
}
