import { ProcessLife } from '../world/process-life.ts';

/** One incarnation of a thread. It can stall or die on its own, and always does when its process does. */
export class ThreadLife extends ProcessLife {
  readonly #process: ProcessLife;

  constructor(process: ProcessLife) {
    super(process.nodeId, process.number);
    this.#process = process;
    process.onDeath(() => this.die());
  }

  override enter(fire: () => void): void {
    this.#process.enter(() => super.enter(fire));
  }
}
