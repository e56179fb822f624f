import {
  decodeConsumerProtocolAssignment,
  highestVersion as newestAssignment,
} from '#engine/protocol/generated/consumer-protocol-assignment.js';
import {
  decodeConsumerProtocolSubscription,
  highestVersion as newestSubscription,
} from '#engine/protocol/generated/consumer-protocol-subscription.js';
import type { GroupMetadataValue } from '#engine/protocol/generated/group-metadata-value.js';
import { recordShapes } from '#engine/protocol/generated/record-shapes.js';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { Reader } from '#engine/protocol/reader.ts';
import type { MessageShape } from '#engine/protocol/types.ts';
import { JsonText, messageJson } from '../../kit/message-json.ts';

/** For consumer groups, subscriptions and assignments are decoded instead of shown as bytes. */
export function groupMetadataJson(version: number, message: object): string {
  const group = message as GroupMetadataValue;
  if (group.protocolType !== 'consumer') return messageJson(recordShapes.GroupMetadataValue, version, group);
  const members = group.members.map((member) => ({
    ...member,
    subscription: subscription(member.subscription),
    assignment: assignment(member.assignment),
  }));
  return messageJson(recordShapes.GroupMetadataValue, version, { ...group, members });
}

const subscription = lenientDecoder(
  recordShapes.ConsumerProtocolSubscription,
  decodeConsumerProtocolSubscription,
  newestSubscription,
);
const assignment = lenientDecoder(
  recordShapes.ConsumerProtocolAssignment,
  decodeConsumerProtocolAssignment,
  newestAssignment,
);

/** Clients can write arbitrary bytes here, so undecodable data is left unchanged. */
function lenientDecoder(
  shape: MessageShape,
  decode: (reader: Reader, version: number) => object,
  newest: number,
): (bytes: Uint8Array) => Uint8Array | JsonText {
  return (bytes) => {
    try {
      const reader = new Reader(bytes);
      // Newer versions only add fields after those that are known.
      const version = Math.min(newest, reader.int16());
      return new JsonText(messageJson(shape, version, decode(reader, version)));
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      return bytes;
    }
  };
}
