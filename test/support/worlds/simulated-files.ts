/** The names and contents behind a SimulatedDisk, each in its visible and its durable state. */

/** A change to a file's content that no fsync has made durable yet. */
export type DataChange =
  | { readonly kind: 'write'; readonly positionBytes: number; readonly bytes: Uint8Array }
  | { readonly kind: 'truncate'; readonly sizeBytes: number };

/** A change to names that no fsync of its directory has made durable yet. */
export type NameChange =
  | { readonly kind: 'link'; readonly path: string; readonly node: SimulatedNode }
  | { readonly kind: 'unlink'; readonly path: string }
  | { readonly kind: 'move'; readonly from: string; readonly to: string };

export type SimulatedNode = FileNode | DirectoryNode;

export class DirectoryNode {
  readonly isDirectory = true;
}

export class FileNode {
  readonly isDirectory = false;
  readonly content: GrowingBytes;
  readonly durable: GrowingBytes;
  /** The modification time, if the disk has a clock. */
  modifiedMs = -1;
  /** Another program has changed the content, or a write has replaced some of it instead of extending it. */
  wasOverwritten = false;
  /** In the order of the calls. */
  changes: DataChange[] = [];

  constructor(bytes: Uint8Array = new Uint8Array(0)) {
    this.content = new GrowingBytes(bytes);
    this.durable = new GrowingBytes(bytes);
  }

  change(change: DataChange): void {
    if (change.kind === 'write' && change.positionBytes < this.content.length) this.wasOverwritten = true;
    applyData(this.content, change);
    this.changes.push(change);
  }

  sync(): void {
    for (const change of this.changes) applyData(this.durable, change);
    this.changes = [];
  }
}

export class GrowingBytes {
  #bytes: Uint8Array;
  length: number;

  constructor(bytes: Uint8Array) {
    this.#bytes = Uint8Array.from(bytes);
    this.length = bytes.length;
  }

  write(positionBytes: number, bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    this.#reserve(positionBytes + bytes.length);
    this.#bytes.set(bytes, positionBytes);
    this.length = Math.max(this.length, positionBytes + bytes.length);
  }

  truncate(sizeBytes: number): void {
    this.#reserve(sizeBytes);
    if (sizeBytes < this.length) this.#bytes.fill(0, sizeBytes, this.length);
    this.length = sizeBytes;
  }

  /** The bytes from a position, as a view that the next change may invalidate. */
  view(positionBytes: number, maxBytes: number): Uint8Array {
    const start = Math.min(positionBytes, this.length);
    return this.#bytes.subarray(start, Math.min(this.length, start + maxBytes));
  }

  copy(): Uint8Array {
    return this.#bytes.slice(0, this.length);
  }

  #reserve(sizeBytes: number): void {
    if (sizeBytes <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(sizeBytes, this.#bytes.length * 2, 256));
    larger.set(this.#bytes.subarray(0, this.length));
    this.#bytes = larger;
  }
}

export function applyData(content: GrowingBytes, change: DataChange): void {
  if (change.kind === 'write') content.write(change.positionBytes, change.bytes);
  else content.truncate(change.sizeBytes);
}

/** Maps paths to nodes, with '' as the root. A child only exists while its parent does. */
export class NameTable {
  readonly #nodes = new Map<string, SimulatedNode>([['', new DirectoryNode()]]);
  /** The paths in each directory, so that a listing does not visit the files of thousands of other partitions. */
  readonly #children = new Map<string, Set<string>>();

  get(path: string): SimulatedNode | undefined {
    return this.#nodes.get(path);
  }

  /** A change whose source or parent is missing has no effect, which models a lost directory entry. */
  apply(change: NameChange): void {
    if (change.kind === 'link') {
      if (this.#nodes.get(parentOf(change.path))?.isDirectory) this.#set(change.path, change.node);
    } else if (change.kind === 'unlink') {
      for (const path of this.under(change.path)) this.#delete(path);
    } else if (this.#nodes.has(change.from) && this.#nodes.get(parentOf(change.to))?.isDirectory) {
      const moving = this.under(change.from).map((path) => [path, this.#nodes.get(path)!] as const);
      for (const path of this.under(change.to)) this.#delete(path);
      for (const [path] of moving) this.#delete(path);
      for (const [path, node] of moving) this.#set(change.to + path.slice(change.from.length), node);
    }
  }

  /** Returns a path and all its descendants. */
  under(path: string): string[] {
    const node = this.#nodes.get(path);
    if (node === undefined) return [];
    if (!node.isDirectory) return [path];
    const prefix = path === '' ? '' : `${path}/`;
    return [...this.#nodes.keys()].filter((name) => name === path || (name !== '' && name.startsWith(prefix)));
  }

  /** Returns the sorted names of a directory's direct children. */
  children(path: string): string[] {
    const prefixLength = path === '' ? 0 : path.length + 1;
    return Array.from(this.#children.get(path) ?? [], (child) => child.slice(prefixLength)).sort();
  }

  entries(): IterableIterator<[string, SimulatedNode]> {
    return this.#nodes.entries();
  }

  copy(): NameTable {
    const copy = new NameTable();
    for (const [path, node] of this.#nodes) copy.#set(path, node);
    return copy;
  }

  #set(path: string, node: SimulatedNode): void {
    this.#nodes.set(path, node);
    if (path === '') return;
    const parent = parentOf(path);
    const paths = this.#children.get(parent);
    if (paths === undefined) this.#children.set(parent, new Set([path]));
    else paths.add(path);
  }

  #delete(path: string): void {
    this.#nodes.delete(path);
    this.#children.get(parentOf(path))?.delete(path);
  }
}

/** The directories whose fsync makes the change durable. */
export function directoriesOf(change: NameChange): string[] {
  return change.kind === 'move' ? [parentOf(change.from), parentOf(change.to)] : [parentOf(change.path)];
}

export function parentOf(path: string): string {
  const slash = path.lastIndexOf('/');
  return slash < 0 ? '' : path.slice(0, slash);
}
