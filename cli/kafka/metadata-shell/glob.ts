import { type MetadataDirectory, type MetadataNode, sortedNames } from './metadata-node.ts';

export interface GlobMatch {
  readonly node: MetadataNode;
  /** The path components from the root. */
  readonly path: readonly string[];
}

/**
 * The nodes that match `path`, relative to `from`. Components may contain `*`, `?` and groups such as `{a,b}`, which a
 * backslash escapes.
 */
export function* find(root: MetadataDirectory, from: readonly string[], path: string): Generator<GlobMatch> {
  const parts: Part[] = path.startsWith('/') ? [] : from.map((name) => [name]);
  for (const part of path.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '.' && part !== '') parts.push(partOf(part));
  }
  yield* findIn(root, parts, []);
}

/** A pattern, or candidate names of which the first existing one is used. */
type Part = RegExp | readonly string[];

function* findIn(node: MetadataNode, [part, ...rest]: readonly Part[], path: readonly string[]): Generator<GlobMatch> {
  if (part === undefined) {
    yield { node, path };
    return;
  }
  if (!node.isDirectory) return;
  if (part instanceof RegExp) {
    for (const name of sortedNames(node)) {
      if (part.test(name)) yield* findIn(node.child(name)!, rest, [...path, name]);
    }
    return;
  }
  for (const name of part) {
    const child = node.child(name);
    if (child === null) continue;
    yield* findIn(child, rest, [...path, name]);
    return;
  }
}

/** A name may contain literal backslashes, so try the text both as written and unescaped. */
function partOf(text: string): Part {
  const pattern = patternOf(text);
  return pattern ?? [text, text.replace(/\\(.)/g, '$1')];
}

/** Returns null if the text has no wildcards, or has an unterminated or nested group. */
function patternOf(text: string): RegExp | null {
  let source = '';
  let isInGroup = false;
  let isPlain = true;
  for (const [token] of text.matchAll(/\\?./gsu)) {
    if (token === '{' && isInGroup) return null;
    if (token === '{' || (token === '}' && isInGroup)) {
      isInGroup = token === '{';
      source += isInGroup ? '(?:' : ')';
    } else if (token === ',' && isInGroup) source += '|';
    else if (token === '*') source += '.*';
    else if (token === '?') source += '.';
    else {
      source += RegExp.escape(token.length > 1 && token.startsWith('\\') ? token.slice(1) : token);
      continue;
    }
    isPlain = false;
  }
  return isPlain || isInGroup ? null : new RegExp(`^${source}$`, 'su');
}
