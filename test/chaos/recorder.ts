import type { Finding, Poll, Send, SendOutcome } from './history.ts';

/** Collects the history, and signals the clients when to stop. */
export class Recorder {
  readonly sends: Send[] = [];
  readonly polls: Poll[] = [];
  readonly findings: Finding[] = [];
  readonly #originMs = performance.now();
  /** Once set, producers start no new sends. */
  isStopping = false;
  /** Once set, producers stop retrying pending sends. */
  isOver = false;
  readonly #log: (line: string) => void;

  constructor(say: (line: string) => void = () => {}) {
    this.#log = say;
  }

  nowMs(): number {
    return Math.round(performance.now() - this.#originMs);
  }

  /** Records a send when it starts, which keeps pipelined sends in order. Returns a function to record its outcome. */
  begin(producer: number, partition: number, values: readonly string[]): (outcome: SendOutcome) => void {
    const startMs = this.nowMs();
    const at = this.sends.length;
    const send: Send = {
      producer,
      partition,
      values,
      startMs,
      endMs: startMs,
      outcome: { kind: 'unknown', error: 'no outcome yet' },
    };
    this.sends.push(send);
    return (outcome) => {
      this.sends[at] = { ...send, endMs: this.nowMs(), outcome };
    };
  }

  find(kind: Finding['kind'], what: string): void {
    this.findings.push({ kind, what: `${what} (at ${this.nowMs()} ms)` });
    this.#log(`${this.nowMs()} ms: ${kind}: ${what}`);
  }
}
