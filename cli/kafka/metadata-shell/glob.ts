import { type MetadataDirectory, type MetadataNode, sortedNames } from './metadata-node.ts';

export interface Found {
  readonly node: MetadataNode;
  /** From the root, without slashes. */
  readonly path: readonly string[];
}

/**
 * The nodes that `path` names, seen from the directory `from`. Each part of it may have `*`, `?` and groups such as
 * `{a,b}`; a backslash before these makes them plain.
 */
export function* find(root: MetadataDirectory, from: readonly string[], path: string): Generator<Found> {
  const parts: Part[] = path.startsWith('/') ? [] : from.map((name) => [name]);
  for (const part of path.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '.' && part !== '') parts.push(partOf(part));
  }
  yield* findIn(root, parts, []);
}

/** A pattern, or the names to try, of which the first that exists counts. */
type Part = RegExp | readonly string[];

function* findIn(node: MetadataNode, [part, ...rest]: readonly Part[], path: readonly string[]): Generator<Found> {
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

/** Names may hold backslashes themselves. */
function partOf(text: string): Part {
  const pattern = patternOf(text);
  return pattern ?? [text, text.replace(/\\(.)/g, '$1')];
}

/** Null for a text without wildcards, and for one with a group that does not end or is within another. */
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
