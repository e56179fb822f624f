/** Notices when the `OffsetBarrier` has kept the copied offsets old for long. Pure. */
import { namesText } from '../../common/text/names-text.ts';

const maxDelayMinutes = 5;

export class OffsetDelay {
  /** When the offsets that passed last were read, or else when the wait began. */
  private sinceMs: number | null = null;

  /**
   * Notes a run that holds offsets back, and returns the failure if there is one.
   *
   * @param passedAtMs when the older offsets that pass instead were read.
   */
  heldBack(awaited: readonly string[], passedAtMs: number | undefined, nowMs: number): string | null {
    this.sinceMs = passedAtMs ?? this.sinceMs ?? nowMs;
    if (nowMs - this.sinceMs <= maxDelayMinutes * 60_000) return null;
    return `The offsets of all groups have waited more than ${maxDelayMinutes} minutes for records of ${namesText(awaited)}.`;
  }

  /** No offset is waiting. */
  clear(): void {
    this.sinceMs = null;
  }
}
