import { encodeResponse, isTooLong } from '../protocol/encode-answer.ts';
import { ListsInParts, MessageInParts } from '../protocol/message-in-parts.ts';
import type { Reader } from '../protocol/reader.ts';
import type { Init } from '../protocol/types.ts';
import type { Writer } from '../protocol/writer.ts';
import type { LongResponses } from './long-answers.ts';
import type { Request } from './request.ts';

export interface ResponseCodec<T> {
  decode(reader: Reader, version: number): T;
  encode(writer: Writer, message: Init<T>, version: number): void;
}

/**
 * Makes a response with lists that may be too long to be made in one go. Called once more if it had to wait for its
 * turn.
 */
export type MakeResponse<Res> = (lists: ListsInParts) => Init<Res>;

export type Respond<Res> = (response: Init<Res> | MakeResponse<Res>) => void;

/** What the answers of a thread share. */
export interface ResponseServices {
  fail(context: Request, error: unknown): void;
  /** Gets each response; a long one in parts. */
  responds(context: Request, part: object): void;
  readonly longResponses: LongResponses;
  /** How long the client is held back after this answer, in milliseconds; absent if it is not. */
  throttle?(context: Request): number;
}

/** The answer to one request, beginning with the response as an object. */
export class ApiResponse<Res> {
  private readonly context: Request;
  private readonly codec: ResponseCodec<Res>;
  private readonly services: ResponseServices;
  private readonly resume: () => void;
  private isStarted = false;
  private isPutOff = false;

  constructor(context: Request, codec: ResponseCodec<Res>, services: ResponseServices, resume: () => void) {
    this.context = context;
    this.codec = codec;
    this.services = services;
    this.resume = resume;
  }

  /** To be called when the handler has returned. False: the request must be started again when `resume` is called. */
  start(): boolean {
    if (this.isPutOff) return false;
    this.isStarted = true;
    // While it waits for other answers, it does not keep the memory of its request.
    this.context.exchange.releaseRequest();
    return true;
  }

  respond(response: Init<Res> | MakeResponse<Res>): void {
    try {
      if (typeof response === 'function') this.respondInParts(response as MakeResponse<Res>);
      else this.respondWhole(this.throttled(response as Init<Res>));
    } catch (error) {
      this.failed(error);
    }
  }

  private throttled(response: Init<Res>): Init<Res> {
    const throttleTimeMs = this.services.throttle?.(this.context) ?? 0;
    return throttleTimeMs === 0 ? response : ({ ...(response as object), throttleTimeMs } as unknown as Init<Res>);
  }

  private respondWhole(response: Init<Res>): void {
    const { context, codec, services } = this;
    services.responds(context, response as object);
    context.respondEncoded((writer) => encodeResponse(codec, writer, response, context.version));
  }

  private respondInParts(make: MakeResponse<Res>): void {
    const { context, codec, services } = this;
    const { longResponses } = services;
    const lists = new ListsInParts();
    const response = this.throttled(make(lists));
    if (lists.areWhole) {
      this.respondWhole(response);
      return;
    }
    // A request that has not started yet waits as the bytes that came, and is handled again from the beginning.
    if (!longResponses.mayBegin(context.peer, this.isStarted ? () => this.respond(make) : this.resume)) {
      this.isPutOff = !this.isStarted;
      return;
    }
    const message = new MessageInParts(lists, (part) => services.responds(context, part));
    const parts = message.encode(codec, response, context.version, context.replyHeaderBytes);
    longResponses.make(
      context,
      parts,
      (segments) => context.respondToSegments(segments),
      (error) => this.failed(error),
    );
  }

  private failed(error: unknown): void {
    const { context, services } = this;
    if (isTooLong(error)) context.exchange.abort(`no answer can be written: ${error.message}`);
    else services.fail(context, error);
  }
}
