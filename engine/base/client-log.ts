import type { LoggerName } from './log-levels.ts';
import { type Logger, loggerOf } from './logger.ts';
import { textHash } from './text-hash.ts';

/** The maximum number of lines per minute with the same message. */
const maxLinesPerMinute = {
  /** With the same client and reason. */
  same: 1,
  /** With the same subject, or with none. */
  ofSubject: 6,
  /** The first lines of subjects. They have a limit of their own, so that busy subjects hide no quiet one. */
  first: 1000,
  /** The further lines of all subjects. */
  further: 200,
} as const;

/** The fields that name what a line is about. The first that a line has is its subject. */
const subjectFields = ['group', 'transactionalId', 'principal', 'client', 'partition', 'topic', 'api'] as const;

const minuteMs = 60_000;
const minuteAt = 0;
const suppressedCountAt = 1;
const namedCountAt = 2;
/** A hash table of counters. A slot has the hash of its key, and the numbers of written and suppressed lines. */
const slots = { at: 3, count: 16_384, words: 3, maxProbes: 32 } as const;
const [writtenAt, suppressedAt] = [1, 2];
const noSlot = -1;
/** The first subjects of a minute that lose lines. An entry has its slot, and its text as UTF-16 units. */
const names = { at: slots.at + slots.count * slots.words, count: 20, words: 256 } as const;

/**
 * A rate-limited logger for lines that clients can trigger. Each subject, such as a group or a client's address, gets a
 * few lines per minute. Further lines are demoted to debug, and their count is logged when the minute ends. Lines
 * identify the client in `client`, and the cause in `reason`.
 *
 * All threads count in the same fixed-size shared memory.
 */
export class ClientLog implements Logger {
  private readonly words: Int32Array;
  private readonly logger: Logger;
  private readonly nowMs: () => number;

  /** `nowMs` reads a clock that all threads share. */
  constructor(buffer: SharedArrayBuffer, logger: Logger, nowMs: () => number) {
    this.words = new Int32Array(buffer);
    this.logger = logger;
    this.nowMs = nowMs;
  }

  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer((names.at + names.count * names.words) * Int32Array.BYTES_PER_ELEMENT);
  }

  named(name: LoggerName): Logger {
    return new ClientLog(this.words.buffer as SharedArrayBuffer, loggerOf(this.logger, name), this.nowMs);
  }

  debug(fields: object, message: string): void {
    this.logger.debug(fields, message);
  }

  info(fields: object, message: string): void {
    this.logger[this.mayWrite(fields, message) ? 'info' : 'debug'](fields, message);
  }

  warn(fields: object, message: string): void {
    this.logger[this.mayWrite(fields, message) ? 'warn' : 'debug'](fields, message);
  }

  error(fields: object, message: string): void {
    this.logger[this.mayWrite(fields, message) ? 'error' : 'debug'](fields, message);
  }

  /** Starts a new minute if the last has ended. Call it periodically, so that the final count is logged too. */
  tick(): void {
    const { words } = this;
    const minute = Math.floor(this.nowMs() / minuteMs) | 0;
    const known = Atomics.load(words, minuteAt);
    if (known === minute || Atomics.compareExchange(words, minuteAt, known, minute) !== known) return;
    const subjects = this.namedSubjects();
    const lines = Atomics.exchange(words, suppressedCountAt, 0);
    words.fill(0, namedCountAt);
    if (lines > 0) this.logger.warn({ lines, subjects }, 'log lines about clients were suppressed in the last minute');
  }

  private mayWrite(fields: object, message: string): boolean {
    this.tick();
    const { words } = this;
    const { client, reason } = fields as { readonly client?: string; readonly reason?: string };
    const subject = subjectOf(fields);
    const ofMessage = textHash(message);
    const ofSubject = textHash(`\n${subject}`, ofMessage);
    const own = this.find(ofSubject, false);
    const written = this.writtenIn(own);
    const isFirst = written === 0;
    const all = this.find(textHash(isFirst ? '\0first' : '\0further', ofMessage), true);
    const same = client === undefined || reason === undefined ? null : textHash(`\n${reason}`, ofSubject);
    const isAllowed =
      all !== noSlot &&
      written < maxLinesPerMinute.ofSubject &&
      this.writtenIn(all) < (isFirst ? maxLinesPerMinute.first : maxLinesPerMinute.further) &&
      (same === null || this.writtenIn(this.find(same, false)) < maxLinesPerMinute.same);
    // Only written lines take slots and count, so that one subject cannot use up the lines of others.
    const taken = isAllowed ? this.find(ofSubject, true) : noSlot;
    if (taken === noSlot) {
      Atomics.add(words, suppressedCountAt, 1);
      if (own !== noSlot && Atomics.add(words, own + suppressedAt, 1) === 0) this.name(own, message, subject);
      return false;
    }
    for (const slot of [all, taken, same === null ? noSlot : this.find(same, true)])
      if (slot !== noSlot) Atomics.add(words, slot + writtenAt, 1);
    return true;
  }

  /** Returns `noSlot` if the key has no slot and may not take one, or if none is free. */
  private find(hash: number, mayTake: boolean): number {
    // Zero marks a free slot.
    const key = hash | 0 || 1;
    for (let probe = 0; probe < slots.maxProbes; probe++) {
      const at = slots.at + ((hash + probe * probe) % slots.count) * slots.words;
      const found = mayTake ? Atomics.compareExchange(this.words, at, 0, key) : Atomics.load(this.words, at);
      if (found === key) return at;
      if (found === 0) return mayTake ? at : noSlot;
    }
    return noSlot;
  }

  private writtenIn(slot: number): number {
    return slot === noSlot ? 0 : Atomics.load(this.words, slot + writtenAt);
  }

  private name(slot: number, message: string, subject: string): void {
    const index = Atomics.add(this.words, namedCountAt, 1);
    if (index >= names.count) return;
    const at = names.at + index * names.words;
    const text = `${message.slice(0, 100)}${subject === '' ? '' : `: ${subject}`}`.slice(0, names.words - 1);
    for (let unit = 0; unit < text.length; unit++) this.words[at + 1 + unit] = text.charCodeAt(unit);
    Atomics.store(this.words, at, slot);
  }

  /** The numbers of suppressed lines, by message and subject. */
  private namedSubjects(): Record<string, number> {
    const { words } = this;
    const found: Record<string, number> = {};
    for (let at = names.at; at < words.length; at += names.words) {
      const slot = Atomics.load(words, at);
      if (slot === 0) continue;
      const text = String.fromCharCode(...words.subarray(at + 1, at + names.words).filter((unit) => unit !== 0));
      found[text] = (found[text] ?? 0) + Atomics.load(words, slot + suppressedAt);
    }
    return found;
  }
}

function subjectOf(fields: object): string {
  for (const name of subjectFields) {
    const value = (fields as Record<string, unknown>)[name];
    if (typeof value === 'string') return `${name}=${value}`;
  }
  return '';
}
