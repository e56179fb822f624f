import { ProcessLife } from '../world/process-life.ts';

/** One life of a thread. It can stall or die alone, and it always does so with its process. */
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
