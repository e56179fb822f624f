import type { FileRange, Transport, TransportEvents } from '#engine/base/transport.ts';

/** Records a transport's events. Reads go to a shared buffer of `landingBytes`. */
export class MemoryEvents implements TransportEvents {
  readonly landingPlace: Uint8Array;
  readonly chunks: Uint8Array[] = [];
  receivedBytes = 0;
  landings = 0;
  idleCount = 0;
  drainedCount = 0;
  hasEnded = false;
  closedWith: { readonly error: Error | undefined } | null = null;
  /** Called after each event. */
  onEvent: () => void = () => {};

  constructor(landingBytes = 64 * 1024) {
    this.landingPlace = new Uint8Array(new SharedArrayBuffer(landingBytes));
  }

  receiveBuffer(): Uint8Array {
    this.landings++;
    return this.landingPlace;
  }

  received(length: number): void {
    this.chunks.push(Uint8Array.from(this.landingPlace.subarray(0, length)));
    this.receivedBytes += length;
    this.onEvent();
  }

  idle(): void {
    this.idleCount++;
    this.onEvent();
  }

  drained(): void {
    this.drainedCount++;
    this.onEvent();
  }

  ended(): void {
    this.hasEnded = true;
    this.onEvent();
  }

  closed(error: Error | undefined): void {
    if (this.closedWith !== null) throw new Error('closed was told twice');
    this.closedWith = { error };
    this.onEvent();
  }

  bytes(): Buffer {
    return Buffer.concat(this.chunks);
  }

  /** Waits until the condition holds, checking after each event. */
  until(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const look = () => {
        if (!holds()) return;
        this.onEvent = () => {};
        resolve();
      };
      this.onEvent = look;
      look();
    });
  }
}

/** Records every completion callback of each write, with its outcome. */
export class WriteLedger {
  readonly outcomes: boolean[][] = [];

  write(transport: Transport, bytes: Uint8Array): void {
    transport.write(bytes, this.#next());
  }

  writeFile(transport: Transport, range: FileRange): void {
    transport.writeFile!(range, this.#next());
  }

  #next(): (failed: boolean) => void {
    const outcome: boolean[] = [];
    this.outcomes.push(outcome);
    return (failed) => outcome.push(failed);
  }

  /** Whether every write was completed exactly once. */
  isComplete(): boolean {
    return this.outcomes.every((outcome) => outcome.length === 1);
  }

  get failures(): number {
    return this.outcomes.filter((outcome) => outcome[0] === true).length;
  }
}
