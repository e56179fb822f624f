import type { Offset } from '../base/brands.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import type { TopicState } from '../metadata/image/states.ts';

/** How many partitions one turn publishes, unless a single topic has more. */
const partitionsAtOnce = 20_000;

/**
 * The topics of an image, a few at a time. Each is published with its state at that moment. Later changes of it are
 * published after all topics.
 */
export class WholeImage {
  /** The published state includes all records up to this offset. */
  readonly offset: Offset;
  readonly #image: CommittedView;
  readonly #topics: readonly TopicState[];
  #from = 0;
  #end = 0;

  constructor(image: CommittedView) {
    this.offset = image.offset;
    this.#image = image;
    this.#topics = [...image.topics.values()];
    this.#findEnd();
  }

  get isDone(): boolean {
    return this.#from === this.#topics.length;
  }

  next(): readonly TopicState[] {
    return this.#topics.slice(this.#from, this.#end);
  }

  advance(): void {
    this.#from = this.#end;
    this.#findEnd();
  }

  #findEnd(): void {
    let partitions = 0;
    while (this.#end < this.#topics.length && partitions < partitionsAtOnce) {
      partitions += this.#image.partitions(this.#topics[this.#end++].id)?.count ?? 0;
    }
  }
}
