import type { Request } from '../../broker/request.ts';
import type { InternalTopic } from '../../broker/services.ts';
import type { BrokerConfig } from '../../metadata/config/broker-config.ts';
import { errorCode } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import type { CreateTopicsRequest } from '../../protocol/generated/create-topics-request.js';
import type { CreateTopicsResponse } from '../../protocol/generated/create-topics-response.js';
import { Reader } from '../../protocol/reader.ts';
import type { Init } from '../../protocol/types.ts';
import { Writer } from '../../protocol/writer.ts';
import { type Forwarder, originOf } from './forwarder.ts';

const createTopicsVersion = 7;
/** How long a client's Metadata request waits for the topics that it creates. */
const creationTimeoutMs = 30_000;

/** Creates topics on a client's behalf, with this broker's default partition count and replication factor. */
export async function createTopicsFor(
  names: readonly string[],
  request: Request,
  config: Pick<BrokerConfig, 'originals' | 'values'>,
  forwarder: Forwarder,
): Promise<ReadonlyMap<string, number>> {
  // The controller applies its own defaults for values that this broker's configuration file does not set.
  const given = (key: string): number => (config.originals.has(key) ? config.values.number(key) : -1);
  const sizes = { numPartitions: given('num.partitions'), replicationFactor: given('default.replication.factor') };
  const topics = names.map((name) => ({ name, ...sizes }));
  const response = await createTopicsAs(request, topics, forwarder);
  return new Map(response.topics.map((topic) => [topic.name, clientCode(topic.errorCode)]));
}

/** Creates topics with the permissions of the request's sender. */
export function createTopicsAs(
  request: Request,
  topics: Init<CreateTopicsRequest>['topics'],
  forwarder: Forwarder,
): Promise<CreateTopicsResponse> {
  const origin = originOf(request);
  return create(topics, (key, version, body, onResponse) => forwarder.send(key, version, origin, body, onResponse));
}

/** Creates an internal topic with the broker's permissions. Returns the error code; 0 also if the topic exists. */
export async function createInternalTopic(topic: InternalTopic, forwarder: Forwarder): Promise<number> {
  const [result] = (await create([topic], forwarder.sendForClient.bind(forwarder))).topics;
  const code = result?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR;
  return code === errorCode.TOPIC_ALREADY_EXISTS ? 0 : code;
}

async function create(
  topics: Init<CreateTopicsRequest>['topics'],
  send: Forwarder['sendForClient'],
): Promise<CreateTopicsResponse> {
  const [{ encodeCreateTopicsRequest }, { decodeCreateTopicsResponse }] = await Promise.all([
    import('../../protocol/generated/create-topics-request.js'),
    import('../../protocol/generated/create-topics-response.js'),
  ]);
  const writer = new Writer();
  encodeCreateTopicsRequest(writer, { topics, timeoutMs: creationTimeoutMs }, createTopicsVersion);
  return new Promise((resolve, reject) => {
    send(apiKey.CreateTopics, createTopicsVersion, writer.toBytes(), (response) => {
      try {
        if (response === null) throw new Error('the controller could not read a CreateTopics request');
        resolve(decodeCreateTopicsResponse(new Reader(response), createTopicsVersion));
      } catch (error) {
        reject(error);
      }
    });
  });
}

/** The error code for a client that only asked for metadata. */
function clientCode(code: number): number {
  switch (code) {
    case errorCode.NONE:
    case errorCode.TOPIC_ALREADY_EXISTS:
      return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    case errorCode.INVALID_TOPIC_EXCEPTION:
    case errorCode.INVALID_REPLICATION_FACTOR:
    case errorCode.TOPIC_AUTHORIZATION_FAILED:
      return code;
    default:
      return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  }
}
