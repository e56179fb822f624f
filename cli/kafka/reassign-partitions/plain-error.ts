import { CommandError } from '#features/common/command-error.ts';

/** Shown without "Error:" before it, as Apache Kafka's command shows it. */
export class PlainError extends CommandError {}
