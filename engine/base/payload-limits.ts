const mib = 1024 * 1024;

/** Limits for validating records against their schemas, which runs on a background thread. */
export const payloadLimits = {
  /** The timeouts for compiling a schema and for validating a batch. Exceeding either gives INVALID_RECORD. */
  compileMs: 5000,
  batchMs: 5000,
  /** The response timeout for the thread that holds the schemas. Producers then get a retriable error. */
  responseMs: 5000,
  /** Compiled schemas that a thread keeps, and the size of their texts. They may take 80 times as much memory. */
  keptSchemas: 1000,
  keptTextBytes: 4 * mib,
  /** The combined size of a schema and its references. */
  textBytes: 4 * mib,
  /** The maximum size of a JSON value, which may take 30 times as much memory when parsed. */
  jsonBytes: 8 * mib,
  /** Schemas that the keys or the values of one batch may name. */
  schemasPerBatch: 100,
  /** Record errors in one rejection. */
  errors: 100,
  /** The maximum length of an error reason, which may quote names from the schema and the value. */
  reasonCharacters: 300,
  /** The thread's memory: more than the limits above allow, because Node may abort when a thread reaches its limit. */
  heapMb: 2048,
} as const;
