import type { Offset } from '../../base/brands.ts';
import { controllerChannelLimits as limits } from '../../base/limits.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { Reader } from '../../protocol/reader.ts';
import { Writer } from '../../protocol/writer.ts';
import { metadataTopicName } from '../../quorum/partition-raft-log.ts';
import { ownIdentity } from '../../security/identity.ts';
import { brokerRequest, type LocalController } from './channel-requests.ts';
import type { ControllerChannel } from './controller-channel.ts';

const version = 1;

/** Asks the quorum leader for the metadata log's high watermark. The result is null on failure. */
export function leaderHighWatermark(
  channel: ControllerChannel,
  own: LocalController,
  done: (highWatermark: Offset | null) => void,
  failed: (error: unknown) => void,
): void {
  Promise.all([
    import('../../protocol/generated/describe-quorum-request.js'),
    import('../../protocol/generated/describe-quorum-response.js'),
  ]).then(([requests, responses]) => {
    const writer = new Writer();
    const topics = [{ topicName: metadataTopicName, partitions: [{ partitionIndex: 0 }] }];
    requests.encodeDescribeQuorumRequest(writer, { topics }, version);
    const body = writer.toBytes();
    channel.send(
      brokerRequest(own, {
        apiKey: apiKey.DescribeQuorum,
        minVersion: version,
        maxVersion: version,
        timeoutMs: limits.imageWaitMs,
        bytes: body.length,
        context: { identity: ownIdentity, clientId: null, isOwnBroker: true },
        response: responses,
        encode: () => body,
        done: (outcome) => done(outcome.kind === 'response' ? highWatermarkIn(responses, outcome.body) : null),
      }),
    );
  }, failed);
}

type Responses = typeof import('../../protocol/generated/describe-quorum-response.js');

function highWatermarkIn({ decodeDescribeQuorumResponse }: Responses, body: Uint8Array): Offset | null {
  const response = nullIfMalformed(() => decodeDescribeQuorumResponse(new Reader(body), version));
  const partition = response?.topics[0]?.partitions[0];
  return partition === undefined || partition.errorCode !== 0 ? null : Number(partition.highWatermark);
}
