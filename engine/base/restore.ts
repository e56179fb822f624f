/** The restore definitions shared by the command, the controller and the brokers (docs/decisions/0047). */

/** While a topic has this key, only the restore that its value names may append, and clients wait. */
export const restoreKey = 'millrace.restore.source';

/**
 * A restored partition's leader epoch begins this far above its records. Clients may know epochs from after the backup,
 * and ignore metadata with lower ones. The step also tells every replica where the restored records end.
 */
export const restoreEpochStep = 100_000;
