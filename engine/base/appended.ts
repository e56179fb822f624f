/** The shared empty list; nothing is ever pushed to it. */
const none: never[] = [];

/** Returns an empty list for `appended` without allocating. */
export function emptyList<T>(): T[] {
  return none;
}

/**
 * Appends `member` to `list`. Most lists in a request have one element, and `push` would allocate room for sixteen
 * more.
 */
export function appended<T>(list: T[], member: T): T[] {
  if (list.length === 0) return [member];
  list.push(member);
  return list;
}
