/** The cells of one thread: its blocking call, its oldest asynchronous write, and its oldest other operation. */
export const watchCell = { call: 0, write: 1, other: 2 } as const;

/**
 * Publishes a thread's in-flight disk operations. Each cell holds an operation's sequence number or 0, so a monitor
 * detects a stall when the number stops changing. This needs no clock read or system call, and works while the thread
 * is blocked.
 */
export class OperationWatch {
  private readonly cells: Int32Array;
  private readonly inFlight = { write: new Set<number>(), other: new Set<number>() };
  private lastNumber = 0;

  constructor(cells: Int32Array = new Int32Array(3)) {
    // A thread that has crashed may have left numbers behind.
    this.cells = cells.fill(0);
  }

  enterCall(): void {
    this.cells[watchCell.call] = this.nextNumber();
  }

  leaveCall(): void {
    this.cells[watchCell.call] = 0;
  }

  /** Returns the function to call when the operation has ended. */
  begin(kind: 'write' | 'other'): () => void {
    const numbers = this.inFlight[kind];
    const number = this.nextNumber();
    if (numbers.add(number).size === 1) this.cells[watchCell[kind]] = number;
    return () => {
      numbers.delete(number);
      this.cells[watchCell[kind]] = numbers.values().next().value ?? 0;
    };
  }

  private nextNumber(): number {
    this.lastNumber = (this.lastNumber % 0x3fff_ffff) + 1;
    return this.lastNumber;
  }
}
