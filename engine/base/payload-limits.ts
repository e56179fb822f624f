const mib = 1024 * 1024;

/** Comparisons of records with their schemas, which a background thread makes. */
export const payloadLimits = {
  /** The longest time for one schema's compilation, and for all records of a batch. Then INVALID_RECORD. */
  compileMs: 5000,
  batchMs: 5000,
  /** How long the thread that knows the schemas may take to respond. Then producers try again. */
  responseMs: 5000,
  /** Compiled schemas that a thread keeps, and the size of their texts. They may take 80 times as much memory. */
  keptSchemas: 1000,
  keptTextBytes: 4 * mib,
  /** The texts of a schema and those that it refers to. */
  textBytes: 4 * mib,
  /** A JSON value, which may take 30 times as much memory. */
  jsonBytes: 8 * mib,
  /** Schemas that the keys or the values of one batch may name. */
  schemasPerBatch: 100,
  /** Record errors in one rejection. */
  errors: 100,
  /** Characters of a reason, which may quote names of the schema and the value. */
  reasonCharacters: 300,
  /** The thread's memory: more than the limits above allow, because Node may abort when a thread reaches its limit. */
  heapMb: 2048,
} as const;
