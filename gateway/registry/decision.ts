import type { StoredRecord } from './stored-records.ts';

/** What to write, and what the caller is told when it is written. */
export interface Decision<Response> {
  readonly records: readonly StoredRecord[];
  readonly response: Response;
}

/** Writes the records of `decide` after everything that others wrote, and resolves when they are in the state. */
export interface SchemaLog {
  write<Response>(decide: () => Decision<Response>): Promise<Response>;
}
