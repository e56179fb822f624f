/** An item in progress. The next item may start before this one completes. */
export interface PendingResponse<Response> {
  readonly response: Promise<Response>;
  readonly size: number;
}

/** The limits on items that are in flight or whose response is unconsumed. One item is always allowed. */
export interface InOrderLimits {
  readonly maxItems: number;
  readonly maxSize: number;
}

type Result<Response> = { readonly response: Response } | { readonly error: unknown };

interface QueueEntry<Response> {
  readonly size: number;
  /** Undefined while the work runs. */
  result: Result<Response> | undefined;
}

/**
 * Pipelines items as they arrive, and yields the available responses in item order. An error from an item or from
 * `items` is thrown after the preceding responses.
 */
export async function* responsesInOrder<Item, Response>(
  items: AsyncIterable<Item>,
  begin: (item: Item) => Promise<PendingResponse<Response>>,
  limits: InOrderLimits,
): AsyncGenerator<Response[], void, void> {
  const line = new ResponseQueue<Response>(limits);
  void line.beginAll(items, begin);
  try {
    for (;;) {
      const responses = line.take();
      if (responses === null) return;
      if (responses.length > 0) yield responses;
      else await line.changed;
    }
  } finally {
    line.close();
  }
}

class ResponseQueue<Response> {
  readonly #limits: InOrderLimits;
  readonly #waiting: QueueEntry<Response>[] = [];
  #size = 0;
  #isClosed = false;
  /** Set when the input has ended. */
  #end: { readonly error?: unknown } | null = null;
  #change = Promise.withResolvers<void>();

  constructor(limits: InOrderLimits) {
    this.#limits = limits;
  }

  /** Resolves when there may be more responses, or room for more items. */
  get changed(): Promise<void> {
    return this.#change.promise;
  }

  async beginAll<Item>(
    items: AsyncIterable<Item>,
    begin: (item: Item) => Promise<PendingResponse<Response>>,
  ): Promise<void> {
    try {
      for await (const item of items) {
        while (this.#isFull && !this.#isClosed) await this.changed;
        if (this.#isClosed) return;
        this.#add(await begin(item));
      }
      this.#end = {};
    } catch (error) {
      this.#end = { error };
    }
    this.#notify();
  }

  /** Returns the next completed responses, or null after the last. Throws if an error is next. */
  take(): Response[] | null {
    const responses: Response[] = [];
    for (let next = this.#waiting[0]; next?.result !== undefined; next = this.#waiting[0]) {
      if ('error' in next.result) {
        if (responses.length > 0) break;
        throw next.result.error;
      }
      responses.push(next.result.response);
      this.#waiting.shift();
      this.#size -= next.size;
    }
    if (responses.length > 0) this.#notify();
    else if (this.#waiting.length === 0 && this.#end !== null) {
      if ('error' in this.#end) throw this.#end.error;
      return null;
    }
    return responses;
  }

  close(): void {
    this.#isClosed = true;
    this.#notify();
  }

  get #isFull(): boolean {
    const { maxItems, maxSize } = this.#limits;
    return this.#waiting.length >= maxItems || (this.#waiting.length > 0 && this.#size >= maxSize);
  }

  #add({ response, size }: PendingResponse<Response>): void {
    const entry: QueueEntry<Response> = { size, result: undefined };
    this.#waiting.push(entry);
    this.#size += size;
    const settled = (result: Result<Response>): void => {
      entry.result = result;
      if (this.#waiting[0] === entry) this.#notify();
    };
    response.then(
      (value) => settled({ response: value }),
      (error: unknown) => settled({ error }),
    );
  }

  #notify(): void {
    this.#change.resolve();
    this.#change = Promise.withResolvers();
  }
}
