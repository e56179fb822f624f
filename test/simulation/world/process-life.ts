/** One incarnation of a node's process. Events are queued while it is paused, and dropped after it dies. */
export class ProcessLife {
  readonly nodeId: number;
  readonly number: number;
  hasFeltDiskFault = false;
  #isAlive = true;
  #isPaused = false;
  #backlog: (() => void)[] = [];
  readonly #onDeath: (() => void)[] = [];

  constructor(nodeId: number, number: number) {
    this.nodeId = nodeId;
    this.number = number;
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** The entry point for all of the process's events: timers, disk completions and network input. */
  enter(fire: () => void): void {
    if (!this.#isAlive) return;
    if (this.#isPaused) this.#backlog.push(fire);
    else fire();
  }

  pause(): void {
    this.#isPaused = true;
  }

  /** Delivers all queued events immediately, in order. */
  resume(): void {
    this.#isPaused = false;
    const backlog = this.#backlog;
    this.#backlog = [];
    for (const fire of backlog) this.enter(fire);
  }

  onDeath(act: () => void): void {
    this.#onDeath.push(act);
  }

  die(): void {
    if (!this.#isAlive) return;
    this.#isAlive = false;
    this.#backlog = [];
    for (const act of this.#onDeath.splice(0)) act();
  }
}
