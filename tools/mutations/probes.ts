/**
 * The probes of one instrumented file. Each returns the value of the original expression, and reports its mutation if
 * that would have another value. A test that never gets that far cannot catch the mutation, and need not run with it.
 */
export class Probes {
  private readonly reported: Uint8Array;
  private readonly report: (index: number) => void;

  /** `report` is called at most once for each mutation. */
  constructor(count: number, report: (index: number) => void) {
    this.reported = new Uint8Array(count);
    this.report = report;
  }

  reach(index: number): void {
    if (this.reported[index] === 1) return;
    this.reported[index] = 1;
    this.report(index);
  }

  true<T>(index: number, value: T): T {
    if (!value) this.reach(index);
    return value;
  }

  false<T>(index: number, value: T): T {
    if (value) this.reach(index);
    return value;
  }

  invert<T>(index: number, value: T): T {
    this.reach(index);
    return value;
  }

  boundary(index: number, left: number, operator: '<' | '<=' | '>' | '>=', right: number): boolean {
    // Unlike `===`, this also compares a number with a bigint.
    if (left <= right && left >= right) this.reach(index);
    if (operator === '<') return left < right;
    if (operator === '<=') return left <= right;
    return operator === '>' ? left > right : left >= right;
  }
}
