import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { type KafkaError, throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '../command-error.ts';
import { explain } from './explain.ts';

interface Marker {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
}

/** Identifies the transaction to abort. */
export type AbortSpec = { readonly startOffset: bigint } | Marker;

/** Writes an abort marker to one partition, bypassing the coordinator. Throws CommandError. */
export async function abort(client: Client, at: TopicPartition, abortion: AbortSpec): Promise<void> {
  const marker = 'startOffset' in abortion ? await findOpen(client, at, abortion.startOffset) : abortion;
  // If a producer's first transaction hangs, it has no coordinator epoch yet. Epoch 0 fences nothing.
  const coordinatorEpoch = Math.max(0, marker.coordinatorEpoch);
  const values = [
    `topicPartition=${at.topic}-${at.partition}`,
    `producerId=${marker.producerId}`,
    `producerEpoch=${marker.producerEpoch}`,
    `coordinatorEpoch=${coordinatorEpoch}`,
  ];
  const name = `AbortTransactionSpec(${values.join(', ')})`;
  const reasonOf = ({ code, text }: KafkaError): string => {
    const request = `WriteTxnMarkers request with ${name} failed`;
    if (code === errorCode.INVALID_PRODUCER_EPOCH) return `${request} due an invalid producer epoch`;
    if (code !== errorCode.TRANSACTION_COORDINATOR_FENCED) return `${request} due to unexpected error: ${text}`;
    return `${request} since the provided coordinator epoch ${coordinatorEpoch} has been fenced by the active coordinator`;
  };
  const written = writeMarker(client, at, { ...marker, coordinatorEpoch });
  await explain(`Failed to abort transaction ${name}`, written, reasonOf);
}

async function findOpen(client: Client, at: TopicPartition, startOffset: bigint): Promise<Marker> {
  const partition = `partition ${at.topic}-${at.partition}`;
  const found = await explain(`Failed to validate producer state for ${partition}`, client.admin.producers([at]));
  const producer = found[0]?.producers.find(({ currentTxnStartOffset }) => currentTxnStartOffset === startOffset);
  if (producer !== undefined && startOffset >= 0n) return producer;
  throw new CommandError(`Could not find any open transactions starting at offset ${startOffset} on ${partition}`);
}

/** Throws KafkaError. */
async function writeMarker(client: Client, at: TopicPartition, marker: Marker): Promise<void> {
  const { producerId, producerEpoch, coordinatorEpoch } = marker;
  const topics = [{ name: at.topic, partitionIndexes: [at.partition] }];
  const request = { markers: [{ producerId, producerEpoch, coordinatorEpoch, transactionResult: false, topics }] };
  const response = await client.call(apiKey.WriteTxnMarkers, request, { leaderOf: at });
  const result = response.markers[0]?.topics[0]?.partitions[0];
  throwIfError(result?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR, `partition ${at.topic}-${at.partition}`);
}
