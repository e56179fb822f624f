import type { StoredRecord } from './stored-records.ts';

/** The records to write, and the response to return afterwards. */
export interface Decision<Response> {
  readonly records: readonly StoredRecord[];
  readonly response: Response;
}

/** Appends the records from `decide` after all other writes, and resolves once they are applied to the state. */
export interface SchemaLog {
  write<Response>(decide: () => Decision<Response>): Promise<Response>;
}
