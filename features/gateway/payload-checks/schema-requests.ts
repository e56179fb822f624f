import { randomUUID } from 'node:crypto';
import { BroadcastChannel } from 'node:worker_threads';
import { payloadLimits } from '#engine/base/payload-limits.ts';
import type { NumberedResponse, SchemaRequest, SchemaResponse } from './schema-responses.ts';

/** Requests schemas from the thread that loads them. */
export class SchemaRequests implements Disposable {
  readonly address: string;
  private readonly replyTo = `millrace-schema-responses-${randomUUID()}`;
  private readonly requests: BroadcastChannel;
  private readonly responses: BroadcastChannel;
  private readonly waiting = new Map<number, (response: SchemaResponse | null) => void>();
  private number = 0;

  constructor(address: string) {
    this.address = address;
    this.requests = new BroadcastChannel(address);
    this.responses = new BroadcastChannel(this.replyTo);
    this.responses.onmessage = ({ data }: { data: unknown }) => {
      const { number, response } = data as NumberedResponse;
      this.waiting.get(number)?.(response);
    };
    // Let the thread exit when no request is pending.
    this.requests.unref();
    this.responses.unref();
  }

  /** Null if no response comes in time. */
  ask(request: Pick<SchemaRequest, 'subject' | 'schema' | 'fingerprint'>): Promise<SchemaResponse | null> {
    const number = ++this.number;
    return new Promise((resolve) => {
      const end = (response: SchemaResponse | null): void => {
        clearTimeout(timer);
        this.waiting.delete(number);
        resolve(response);
      };
      const timer = setTimeout(() => end(null), payloadLimits.responseMs);
      this.waiting.set(number, end);
      this.requests.postMessage({ ...request, number, replyTo: this.replyTo } satisfies SchemaRequest);
    });
  }

  [Symbol.dispose](): void {
    this.requests.close();
    this.responses.close();
  }
}
