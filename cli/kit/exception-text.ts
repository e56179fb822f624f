/** Formats errors as Apache Kafka's commands do, with the Java class names that scripts look for. */

import { KafkaError, NoResponse } from '#client/errors.ts';
import { errorCode, errorMessage, errorName } from '#engine/protocol/errors.ts';
import { firstError } from './first-error.ts';

/** Exception names that cannot be derived from the error name. */
const irregular: Readonly<Record<number, string>> = {
  [errorCode.UNKNOWN_SERVER_ERROR]: 'UnknownServerException',
  [errorCode.CORRUPT_MESSAGE]: 'CorruptRecordException',
  [errorCode.REQUEST_TIMED_OUT]: 'TimeoutException',
  [errorCode.MESSAGE_TOO_LARGE]: 'RecordTooLargeException',
  [errorCode.STALE_CONTROLLER_EPOCH]: 'ControllerMovedException',
  [errorCode.OFFSET_METADATA_TOO_LARGE]: 'OffsetMetadataTooLarge',
  [errorCode.RECORD_LIST_TOO_LARGE]: 'RecordBatchTooLargeException',
  [errorCode.TOPIC_ALREADY_EXISTS]: 'TopicExistsException',
  [errorCode.INVALID_CONFIG]: 'InvalidConfigurationException',
  [errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER]: 'OutOfOrderSequenceException',
  [errorCode.DUPLICATE_SEQUENCE_NUMBER]: 'DuplicateSequenceException',
  [errorCode.INVALID_PRODUCER_ID_MAPPING]: 'InvalidPidMappingException',
  [errorCode.INVALID_TRANSACTION_TIMEOUT]: 'InvalidTxnTimeoutException',
  [errorCode.KAFKA_STORAGE_ERROR]: 'KafkaStorageException',
  [errorCode.DELEGATION_TOKEN_AUTH_DISABLED]: 'DelegationTokenDisabledException',
  [errorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED]: 'UnsupportedByAuthenticationException',
  [errorCode.NON_EMPTY_GROUP]: 'GroupNotEmptyException',
  [errorCode.PRINCIPAL_DESERIALIZATION_FAILURE]: 'PrincipalDeserializationException',
  [errorCode.FETCH_SESSION_TOPIC_ID_ERROR]: 'FetchSessionTopicIdException',
  [errorCode.INVALID_REGULAR_EXPRESSION]: 'InvalidRegularExpression',
};

/** `UnknownTopicOrPartitionException` */
function exceptionName(code: number): string {
  const known = irregular[code];
  if (known !== undefined) return known;
  const words = (errorName(code) ?? 'UNKNOWN_SERVER').split('_').filter((word) => word !== 'EXCEPTION');
  if (/AUTH\w+_FAILED$/.test(words.join('_'))) words.pop();
  return `${words.map((word) => word[0]! + word.slice(1).toLowerCase()).join('')}Exception`;
}

/** `org.apache.kafka.common.errors.UnknownTopicOrPartitionException` */
export function exceptionClass(code: number): string {
  return `org.apache.kafka.common.errors.${exceptionName(code)}`;
}

/** `org.apache.kafka.common.errors.InvalidRequestException: the text of the broker, or else of the error code` */
export function exceptionText(code: number, text?: string | null): string {
  return `${exceptionClass(code)}: ${text ?? errorMessage(code)}`;
}

/** Formats a thrown error like `exceptionText`. Rethrows anything but Kafka and connection errors. */
export function thrownText(thrown: unknown): string {
  const error = firstError(thrown);
  if (error instanceof KafkaError) return exceptionText(error.code, error.text);
  if (error instanceof NoResponse && error.reason === 'insecure') {
    return `org.apache.kafka.common.errors.SslAuthenticationException: ${error.message}`;
  }
  if (error instanceof NoResponse) return exceptionText(errorCode.REQUEST_TIMED_OUT, error.message);
  throw error;
}
