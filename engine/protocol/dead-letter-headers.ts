/** The headers of a dead letter (KIP-1191), and of a record in a retry topic. All values are text. */
export const deadLetterHeader = {
  topic: '__dlq.errors.topic',
  partition: '__dlq.errors.partition',
  offset: '__dlq.errors.offset',
  group: '__dlq.errors.group',
  deliveryCount: '__dlq.errors.delivery.count',
  message: '__dlq.errors.message',
} as const;
