import { KafkaError, NoResponse } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { HttpError } from '../../common/http-error.ts';
import { MissingField } from '../http/shapes.ts';

/** Maps the Kafka errors that a caller can correct to REST proxy codes. */
const known: ReadonlyMap<number, number> = new Map([
  [errorCode.UNKNOWN_TOPIC_OR_PARTITION, 40403],
  [errorCode.UNKNOWN_TOPIC_ID, 40403],
  [errorCode.GROUP_ID_NOT_FOUND, 40405],
  [errorCode.LEADER_NOT_AVAILABLE, 40404],
  [errorCode.TOPIC_AUTHORIZATION_FAILED, 40301],
  [errorCode.GROUP_AUTHORIZATION_FAILED, 40301],
  [errorCode.CLUSTER_AUTHORIZATION_FAILED, 40301],
  [errorCode.SASL_AUTHENTICATION_FAILED, 40101],
  [errorCode.MESSAGE_TOO_LARGE, 413],
  [errorCode.RECORD_LIST_TOO_LARGE, 413],
  [errorCode.THROTTLING_QUOTA_EXCEEDED, 42901],
]);

/** Maps a cluster error to an HTTP error. Returns undefined for internal errors. */
export function errorOf(error: unknown): HttpError | undefined {
  if (error instanceof RangeError) return new HttpError(400, error.message);
  if (error instanceof NoResponse) return new HttpError(50003, error.message);
  if (!(error instanceof KafkaError)) return undefined;
  return new HttpError(known.get(error.code) ?? (error.isRetriable ? 50003 : 40002), error.text);
}

/** API v3 uses the same status for missing and mistyped fields. */
export function errorOfV3(error: unknown): HttpError | undefined {
  return error instanceof MissingField ? new HttpError(400, error.message) : errorOf(error);
}
