import type { Finding, Poll, Send, SendOutcome } from './history.ts';

/** The history as it grows, and whether it is to go on. */
export class Recorder {
  readonly sends: Send[] = [];
  readonly polls: Poll[] = [];
  readonly findings: Finding[] = [];
  readonly #originMs = performance.now();
  /** Producers begin nothing new. */
  isStopping = false;
  /** Producers no longer try again what has no outcome. */
  isOver = false;
  readonly #say: (line: string) => void;

  constructor(say: (line: string) => void = () => {}) {
    this.#say = say;
  }

  nowMs(): number {
    return Math.round(performance.now() - this.#originMs);
  }

  /** For who sends before the last has its outcome: the order of sends is that of beginning. Returns what ends it. */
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
    this.#say(`${this.nowMs()} ms: ${kind}: ${what}`);
  }
}
