/**
 * Finds the `max` smallest of many names, in order, without sorting them all. Names beyond the largest kept one are
 * skipped; the others are sorted each time their number has reached twice `max`.
 */
export class SmallestNames {
  private readonly max: number;
  private names: string[] = [];
  private bound: string | undefined;

  constructor(max: number) {
    this.max = max;
  }

  add(name: string): void {
    if (this.bound !== undefined && name >= this.bound) return;
    this.names.push(name);
    if (this.names.length >= 2 * this.max) this.truncate();
  }

  sorted(): readonly string[] {
    this.truncate();
    return this.names;
  }

  private truncate(): void {
    this.names.sort();
    if (this.names.length < this.max) return;
    this.names.length = this.max;
    this.bound = this.names[this.max - 1];
  }
}
