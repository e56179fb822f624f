/** Recycles the objects of a hot path. An object that is never given back is simply collected. */
export class Pool<T> {
  private readonly create: () => T;
  private readonly maxKept: number;
  private readonly free: (T | undefined)[] = [];
  private freeCount = 0;

  constructor(create: () => T, maxKept: number) {
    this.create = create;
    this.maxKept = maxKept;
  }

  /** The object that was given back last is taken first, because it is most likely in the CPU cache. */
  take(): T {
    if (this.freeCount === 0) return this.create();
    const object = this.free[--this.freeCount]!;
    this.free[this.freeCount] = undefined;
    return object;
  }

  /** The caller must not use the object any more. */
  give(object: T): void {
    if (this.freeCount < this.maxKept) this.free[this.freeCount++] = object;
  }
}
