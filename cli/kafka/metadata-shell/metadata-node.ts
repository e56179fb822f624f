/** The tree that the shell browses. Directories are built lazily. */
export interface MetadataFile {
  readonly isDirectory: false;
  readonly text: string;
}

export interface MetadataDirectory {
  readonly isDirectory: true;
  /** Unordered. Hidden children are not listed. */
  names(): Iterable<string>;
  child(name: string): MetadataNode | null;
}

export type MetadataNode = MetadataFile | MetadataDirectory;

export function file(text: string | number | bigint | boolean): MetadataFile {
  return { isDirectory: false, text: String(text) };
}

/** A directory with fixed children. The `hidden` ones are not listed, but can be opened by name. */
export function directory(
  children: Readonly<Record<string, () => MetadataNode | null>>,
  hidden: typeof children = {},
): MetadataDirectory {
  const make = (from: typeof children, name: string) => (Object.hasOwn(from, name) ? from[name]!() : null);
  return {
    isDirectory: true,
    names: () => Object.keys(children),
    child: (name) => make(children, name) ?? make(hidden, name),
  };
}

/** A directory of the keys of a map. */
export function directoryOf<V>(
  entries: ReadonlyMap<string, V>,
  make: (value: V, name: string) => MetadataNode,
): MetadataDirectory {
  return {
    isDirectory: true,
    names: () => entries.keys(),
    child: (name) => {
      const value = entries.get(name);
      return value === undefined ? null : make(value, name);
    },
  };
}

/** A directory of the numbers in `ids`. */
export function numberedDirectory(
  ids: () => Iterable<number>,
  make: (id: number) => MetadataNode | null,
): MetadataDirectory {
  return {
    isDirectory: true,
    names: () => Iterator.from(ids()).map(String),
    child: (name) => (/^\d+$/.test(name) ? make(Number(name)) : null),
  };
}

export function sortedNames(node: MetadataDirectory): string[] {
  return [...node.names()].sort();
}
