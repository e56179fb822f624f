/** Shows what a run is doing, and records its time series. */
import type { Writable } from 'node:stream';
import { printable } from '#features/common/text/printable.ts';
import { formatNumber } from './results/figures.ts';
import type { Figures, TimelinePhase, TimelineSample } from './results/report.ts';
import { labelOf } from './results/tables.ts';

const sampleEveryMs = 250;

/** Updates a single progress line on a terminal, and otherwise prints a line per step. */
export class Monitor implements Disposable {
  readonly timelines: {
    readonly name: string;
    readonly samples: TimelineSample[];
    readonly phases: TimelinePhase[];
  }[] = [];
  private readonly out: Writable & { readonly isTTY?: boolean; readonly columns?: number };
  private timer: NodeJS.Timeout | undefined;
  private takeSample: (() => void) | null = null;
  private stepCount = 1;
  private stepNumber = 0;
  private position = '';
  private startMs = 0;
  private text = '';
  private isShown = false;

  constructor(out: Writable) {
    this.out = out;
  }

  /** Starts a time series, and ends the previous one. `sample` receives the seconds since its previous call. */
  record(name: string, sample: (seconds: number) => Figures): void {
    this.stopRecording();
    const samples: TimelineSample[] = [];
    this.timelines.push({ name, samples, phases: [] });
    const startMs = performance.now();
    this.startMs = startMs;
    let lastMs = startMs;
    this.takeSample = () => {
      const nowMs = performance.now();
      if (nowMs === lastMs) return;
      const figures = Object.entries(sample((nowMs - lastMs) / 1000));
      const rounded = figures.map(([figure, value]) => [figure, Number(value.toPrecision(4))]);
      samples.push({ seconds: Math.round(nowMs - startMs) / 1000, figures: Object.fromEntries(rounded) });
      lastMs = nowMs;
      const live = figures
        .filter(([, value]) => value > 0)
        .map(([figure, value]) => `${labelOf(figure).replace(/^.*, | records(?=\/s)/g, '')} ${formatNumber(value)}`);
      this.draw([`${Math.round((nowMs - startMs) / 1000)} s`, this.text, ...live].join(' · '));
    };
    this.timer = setInterval(this.takeSample, sampleEveryMs);
  }

  /** Ends the current sample early, so that it does not span a change of what is measured. */
  endSample(): void {
    this.takeSample?.();
  }

  /** Call it before stopping whatever the time series reads, which would otherwise be recorded as zeros. */
  stopRecording(): void {
    clearInterval(this.timer);
    this.takeSample = null;
  }

  /** Announces how many numbered steps the run has, and how many of them earlier sessions have done. */
  expectSteps(count: number, doneCount = 0): void {
    this.stepNumber = doneCount;
    this.stepCount = count;
  }

  /** Numbers the lines of progress until `work` ends. */
  async numbered<Result>(work: () => Promise<Result>): Promise<Result> {
    this.stepNumber++;
    this.position = `Step ${this.stepNumber} of ${Math.max(this.stepNumber, this.stepCount)}: `;
    try {
      return await work();
    } finally {
      this.position = '';
    }
  }

  /** The detail is only shown on a terminal. `phase` labels the step in the charts. */
  step(name: string, detail = '', phase = name): void {
    const phases = this.takeSample === null ? undefined : this.timelines.at(-1)?.phases;
    if (phases?.at(-1)?.name !== phase)
      phases?.push({ seconds: Math.round(performance.now() - this.startMs) / 1000, name: phase });
    const title = `${this.position}${name}`;
    if (this.out.isTTY !== true && !`${this.text}:`.startsWith(`${title}:`)) this.note(title);
    this.text = detail === '' ? title : `${title}: ${detail}`;
    this.draw(this.text);
  }

  /** Prints a line that is not overwritten. */
  note(line: string): void {
    this.clear();
    this.out.write(`${printable(line)}\n`);
  }

  [Symbol.dispose](): void {
    this.stopRecording();
    this.clear();
  }

  private draw(line: string): void {
    if (this.out.isTTY !== true) return;
    this.isShown = true;
    this.out.write(`\r\x1b[K${printable(line).slice(0, (this.out.columns || 120) - 1)}`);
  }

  clear(): void {
    if (this.isShown) this.out.write('\r\x1b[K');
    this.isShown = false;
  }
}
