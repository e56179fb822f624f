import { putWide } from '../../base/words.ts';
import { type ProduceDetail, ProduceDetails, produceEntry, produceEntryWords } from '../../protocol/produce-entry.ts';
import type { AppendSink } from '../../replica/appending/append.ts';
import type { MeshLink } from '../../threads/mesh.ts';

/** Used instead of a wait id when nothing waits and the response is complete. */
export const noWait = 0;
/** An entry tag that means all entries still waiting. */
export const allLeft = -1;

/** Sends append results back to the requesting thread. */
export interface ResultSender {
  /**
   * Writes a request's completion, and returns the array that holds it. If it carries a wait ID, entries without an
   * error are awaiting replication, and `endWait` reports their result.
   */
  respond(link: MeshLink, token: number, details: Map<number, ProduceDetail> | undefined, wait: number): Int32Array;
  /** The position of the entry in the completion that `respond` last wrote. */
  readonly responsePosition: number;
  endWait(link: MeshLink, wait: number, tag: number, code: number): void;
}

/**
 * The results of another thread's request. Replication waits are usually short, and one response is cheaper than two,
 * so the first few requests of each thread are answered only after the wait, keeping their credit and memory. Further
 * requests are answered before the wait, since it may be long and the thread has more to send.
 */
class PeerResults {
  protected readonly sender: ResultSender;
  protected readonly link: MeshLink;
  protected readonly token: number;
  /** The wait id that was sent to the thread. */
  private wait = noWait;

  constructor(sender: ResultSender, link: MeshLink, token: number) {
    this.sender = sender;
    this.link = link;
    this.token = token;
  }

  /** Called when all batches are written and some await replication. Returns the wait ID to send now, or `noWait`. */
  protected beginWait(): number {
    const { link } = this;
    if (link.pendingWaitsLeft > 0) {
      link.pendingWaitsLeft -= 1;
      return noWait;
    }
    link.lastWait = link.lastWait === 0x7fffffff ? noWait + 1 : link.lastWait + 1;
    this.wait = link.lastWait;
    return this.wait;
  }

  /**
   * Reports the end of one batch's wait. Returns false if the result belongs in the response, which is still unsent.
   */
  protected sendWaitEnded(tag: number, code: number, isLast: boolean): boolean {
    const { sender, link, wait } = this;
    if (wait === noWait) {
      if (isLast) link.pendingWaitsLeft += 1;
      return false;
    }
    if (code !== 0) sender.endWait(link, wait, tag, code);
    if (isLast) sender.endWait(link, wait, allLeft, 0);
    return true;
  }
}

/** The owner's side of a `produceOne`: the result lies in the completion. */
export class OneResult extends PeerResults implements AppendSink {
  written(_tag: number, baseOffset: number, timeMs: number): void {
    const wait = this.beginWait();
    if (wait !== noWait) this.respond(wait, 0, baseOffset, timeMs, undefined);
  }

  completed(
    tag: number,
    code: number,
    baseOffset: number,
    timeMs: number,
    detail: ProduceDetail | undefined,
    wasWritten: boolean,
  ): void {
    if (wasWritten && this.sendWaitEnded(tag, code, true)) return;
    this.respond(noWait, code, baseOffset, timeMs, detail === undefined ? undefined : new Map([[0, detail]]));
  }

  private respond(
    wait: number,
    code: number,
    baseOffset: number,
    timeMs: number,
    details: Map<number, ProduceDetail> | undefined,
  ): void {
    const words = this.sender.respond(this.link, this.token, details, wait);
    putResult(words, this.sender.responsePosition, code, baseOffset, timeMs);
  }
}

/** The owner's side of a `produceMany`: results go into the list chunk, and the last one sends the completion. */
export class ManyResults extends PeerResults implements AppendSink {
  private readonly base: number;
  private unwritten: number;
  private remaining: number;
  private details: ProduceDetails | undefined;

  constructor(sender: ResultSender, link: MeshLink, token: number, base: number, count: number) {
    super(sender, link, token);
    this.base = base;
    this.unwritten = count;
    this.remaining = count;
  }

  written(tag: number, baseOffset: number, timeMs: number, code = 0): void {
    this.put(tag, code, baseOffset, timeMs);
    this.unwritten -= 1;
    if (this.unwritten > 0) return;
    const wait = this.beginWait();
    if (wait !== noWait) this.respond(wait);
  }

  completed(
    tag: number,
    code: number,
    baseOffset: number,
    timeMs: number,
    detail: ProduceDetail | undefined,
    wasWritten: boolean,
  ): void {
    if (detail !== undefined) {
      this.details ??= new ProduceDetails();
      this.details.set(tag, detail);
    }
    this.remaining -= 1;
    const isLast = this.remaining === 0;
    if (!wasWritten && !isLast) {
      this.written(tag, baseOffset, timeMs, code);
      return;
    }
    if (wasWritten && this.sendWaitEnded(tag, code, isLast)) return;
    this.put(tag, code, baseOffset, timeMs);
    if (isLast) this.respond(noWait);
  }

  private respond(wait: number): void {
    this.sender.respond(this.link, this.token, this.details, wait);
  }

  private put(tag: number, code: number, baseOffset: number, timeMs: number): void {
    putResult(this.link.arenaWords, this.base + tag * produceEntryWords, code, baseOffset, timeMs);
  }
}

function putResult(words: Int32Array, at: number, code: number, baseOffset: number, logAppendTimeMs: number): void {
  words[at + produceEntry.errorCode] = code;
  putWide(words, at + produceEntry.baseOffset, baseOffset);
  putWide(words, at + produceEntry.logAppendTimeMs, logAppendTimeMs);
}
