/** The names of the last release that are gone on purpose. Each has an upgrade step in CHANGELOG.md. */
export const exceptions: readonly string[] = [];

/** An exception that excuses nothing is a problem too, because it would hide a later removal. */
export function surfaceProblems(
  released: readonly string[],
  current: readonly string[],
  excepted: readonly string[],
): string[] {
  const gone = new Set(released).difference(new Set(current));
  return [
    ...Array.from(gone.difference(new Set(excepted)), (name) => `The last release had this, and it is gone: ${name}`),
    ...excepted.filter((name) => !gone.has(name)).map((name) => `This exception is not needed: ${name}`),
  ];
}
