import type { TopicId } from '../base/brands.ts';

const maxRemembered = 10_000;

/** The latest topics whose RemoveTopicRecord this process has replayed. A topic that is merely absent is not among them. */
export class DeletedTopicIds {
  readonly #ids = new Set<TopicId>();

  add(id: TopicId): void {
    this.#ids.add(id);
    if (this.#ids.size > maxRemembered) this.#ids.delete(this.#ids.values().next().value!);
  }

  has(id: TopicId): boolean {
    return this.#ids.has(id);
  }

  list(): TopicId[] {
    return [...this.#ids];
  }
}
