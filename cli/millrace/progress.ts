import type { Writable } from 'node:stream';

const everyMs = 200;

/** A progress counter that overwrites its line. It is shown only on a terminal. */
export class Progress {
  count = 0;
  private readonly out: Writable | null;
  private readonly unit: string;
  private shownMs = performance.now();
  private isShown = false;

  constructor(out: Writable, unit: string) {
    this.out = (out as Writable & { isTTY?: boolean }).isTTY === true ? out : null;
    this.unit = unit;
  }

  add(more: number): void {
    this.count += more;
    if (this.out === null || performance.now() - this.shownMs < everyMs) return;
    this.shownMs = performance.now();
    this.isShown = true;
    this.out.write(`\r\x1b[K${this.count.toLocaleString('en')} ${this.unit}`);
  }

  /** Removes the line. */
  end(): void {
    if (this.isShown) this.out?.write('\r\x1b[K');
    this.isShown = false;
  }
}
