import type { Clock } from '../../base/clock.ts';
import { SchemaIds } from '../../base/schema-ids.ts';
import type { SchemaCheck } from '../../log/validation/validation-types.ts';
import type { Append } from './append.ts';

const longestWaitMs = 1000;
const checkIntervalMs = 10;

/**
 * Delays a batch with an unknown schema, which another node may have just registered. If the wait times out, later
 * batches do not wait for that schema until the registry changes.
 */
export class SchemaWait {
  private readonly clock: Clock;
  private missed: string | null = null;
  private missedAtChange = 0;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Returns whether the batch must wait. If so, `again` is called once, to revalidate it. */
  begin(append: Append, unknown: string, { ids: memory }: SchemaCheck, again: () => void): boolean {
    const { clock } = this;
    const ids = new SchemaIds(memory);
    const { changes } = ids;
    if (this.missed === unknown && this.missedAtChange === changes) return false;
    append.schemaWaitEndMs ??= clock.monotonicMs() + longestWaitMs;
    const endMs = append.schemaWaitEndMs;
    if (clock.monotonicMs() >= endMs) {
      this.missed = unknown;
      this.missedAtChange = changes;
      return false;
    }
    const check = (): void => {
      if (ids.changes !== changes || clock.monotonicMs() >= endMs) again();
      else clock.schedule(checkIntervalMs, check);
    };
    clock.schedule(checkIntervalMs, check);
    return true;
  }
}
