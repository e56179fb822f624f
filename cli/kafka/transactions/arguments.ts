import { CommandError } from '#features/common/command-error.ts';
import type { AbortSpec } from '#features/common/transactions/abort.ts';
import type { Search } from '#features/common/transactions/find-hanging.ts';
import type { Arguments } from '../../kit/argument-parser.ts';
import { integerArgument, longArgument } from './numbers.ts';

const defaultTimeoutMinutes = 15;
const minuteMs = 60_000;

/** Throws CommandError. */
export function parseAbortSpec(given: Arguments): AbortSpec {
  const startOffset = longArgument(given, 'start-offset');
  const producerId = longArgument(given, 'producer-id');
  const producerEpoch = integerArgument(given, 'producer-epoch', 'Short');
  const coordinatorEpoch = integerArgument(given, 'coordinator-epoch');
  if (startOffset !== undefined) return { startOffset };
  if (producerId === undefined) {
    const byProducer = '--producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)';
    throw new CommandError(
      `The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with ${byProducer}`,
    );
  }
  if (producerEpoch === undefined) throw new CommandError('Missing required argument --producer-epoch');
  if (coordinatorEpoch === undefined) throw new CommandError('Missing required argument --coordinator-epoch');
  return { producerId, producerEpoch, coordinatorEpoch };
}

/** Throws CommandError. */
export function parseSearch(given: Arguments): Search {
  const topic = given.value('topic');
  const partition = integerArgument(given, 'partition');
  const broker = integerArgument(given, 'broker-id');
  const minutes = integerArgument(given, 'max-transaction-timeout') ?? defaultTimeoutMinutes;
  if (topic === undefined && broker === undefined) {
    throw new CommandError(
      'The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search',
    );
  }
  if (topic === undefined && partition !== undefined) {
    throw new CommandError('The --partition argument requires --topic to be provided');
  }
  return { topic, partition, broker, maxTimeoutMs: minutes * minuteMs };
}
