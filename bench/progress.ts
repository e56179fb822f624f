/** Where a run is: one line that is written over on a terminal, plain lines elsewhere. */

export interface Screen {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

export class Progress {
  private readonly screen: Screen;
  private readonly nowMs: () => number;
  private readonly startedAtMs: number;
  private stepText = '';
  private doneSeconds = 0;
  private allSeconds = 0;
  private planned: readonly { readonly name: string; readonly seconds: number }[] = [];

  constructor(screen: Screen, nowMs: () => number = () => performance.now()) {
    this.screen = screen;
    this.nowMs = nowMs;
    this.startedAtMs = nowMs();
  }

  /** What the whole run is thought to take. */
  expect(seconds: number): void {
    this.allSeconds = seconds;
  }

  /** The steps of the whole run, which `begin` then finds by their names. */
  plan(steps: Progress['planned']): void {
    this.planned = steps;
    this.expect(allSecondsOf(steps));
  }

  begin(name: string): void {
    const index = this.planned.findIndex((step) => step.name === name);
    this.step(name, index, this.planned.length, allSecondsOf(this.planned.slice(0, index)));
  }

  /** A step begins: its name, its place among all, and what the steps before it were thought to take. */
  step(name: string, index: number, count: number, doneSeconds: number): void {
    this.stepText = `[${index + 1}/${count}] ${name}`;
    this.doneSeconds = doneSeconds;
    if (this.screen.isTTY === true) this.show(this.stepText);
    else this.screen.write(`${this.stepText}${this.left()}\n`);
  }

  /** A round of the step begins; those below 0 are not counted. Said on a terminal only. */
  round(target: string, round: number, rounds: number): void {
    if (this.screen.isTTY === true)
      this.show(`${this.stepText}: ${round < 0 ? 'first rounds' : `round ${round + 1} of ${rounds}`}, ${target}`);
  }

  /** A line that stays. */
  note(text: string): void {
    this.clear();
    this.screen.write(`${text}\n`);
  }

  /** Takes the line away, so that something else can be written. */
  clear(): void {
    if (this.screen.isTTY === true) this.screen.write('\r\x1b[2K');
  }

  private show(text: string): void {
    const line = `${text}${this.left()}`;
    const columns = this.screen.columns ?? 80;
    this.screen.write(`\r\x1b[2K${line.length < columns ? line : `${line.slice(0, columns - 2)}…`}`);
  }

  /** By the plan at first; by the plan and the rate so far once there is one. */
  private left(): string {
    const leftSeconds = this.allSeconds - this.doneSeconds;
    if (leftSeconds <= 0) return '';
    const goneSeconds = (this.nowMs() - this.startedAtMs) / 1000;
    const slowdown = this.doneSeconds > 0 ? goneSeconds / this.doneSeconds : 1;
    return `, about ${showSeconds(leftSeconds * slowdown)} left`;
  }
}

export function allSecondsOf(steps: readonly { readonly seconds: number }[]): number {
  return steps.reduce((sum, { seconds }) => sum + seconds, 0);
}

export function showSeconds(seconds: number): string {
  if (seconds < 100) return `${Math.round(seconds)} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 100 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}
