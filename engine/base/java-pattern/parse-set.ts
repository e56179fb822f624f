import { inverse } from './letters.ts';
import { type CharacterClass, PatternError } from './nodes.ts';
import type { Source } from './source.ts';

/** Parses a character class after its `[`. Classes can be nested, and `&&` intersects them. */
export function parseSet(source: Source, depth = 0): CharacterClass {
  if (depth > 50) throw new PatternError('character classes are nested more than 50 deep');
  const isNegative = source.take('^');
  const needed: CharacterClass[][] = [[]];
  for (;;) {
    const members = needed.at(-1)!;
    if (source.isAtEnd) throw new PatternError('unclosed character class');
    // A leading ] is a literal.
    if (source.sees(']') && (members.length > 0 || needed.length > 1)) break;
    if (source.sees('&') && source.peek(1) === '&') {
      source.next();
      source.next();
      if (members.length === 0 || source.sees('&')) throw new PatternError('&& needs a character class on both sides');
      needed.push([]);
    } else members.push(source.take('[') ? parseSet(source, depth + 1) : parseMember(source));
  }
  source.next();
  if (needed.at(-1)!.length === 0) throw new PatternError('&& needs a character class on both sides');
  const letters: CharacterClass = (code) => needed.every((members) => members.some((each) => each(code)));
  return isNegative ? inverse(letters) : letters;
}

/** A character, a range of characters, or a named class. */
function parseMember(source: Source): CharacterClass {
  const isNamed = source.sees('\\') && /[dhsvwp]/i.test(source.peek(1));
  if (isNamed) {
    source.next();
    return source.escaped();
  }
  const first = parseCharacter(source);
  const end = source.peek(1);
  if (!source.sees('-') || end === '[' || end === ']') return source.one(first);
  source.next();
  const last = parseCharacter(source);
  if (last < first) throw new PatternError('reversed range in a character class');
  return source.range(first, last);
}

function parseCharacter(source: Source): number {
  return source.take('\\') ? source.escapedCode() : source.next();
}
