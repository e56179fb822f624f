import { KafkaError, NoResponse } from '../../client/errors.ts';
import { errorCode } from '../../engine/protocol/errors.ts';
import { HttpError } from '../http/http-error.ts';
import { MissingField } from '../http/shapes.ts';

/** Errors of Kafka that a caller can correct, with the REST proxy's codes for them. */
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

/** The proxy's response to an error of the cluster; undefined for errors of the proxy itself. */
export function errorOf(error: unknown): HttpError | undefined {
  if (error instanceof RangeError) return new HttpError(400, error.message);
  if (error instanceof NoResponse) return new HttpError(50003, error.message);
  if (!(error instanceof KafkaError)) return undefined;
  return new HttpError(known.get(error.code) ?? (error.isRetriable ? 50003 : 40002), error.text);
}

/** Version 3 responds to a missing field as to one of a wrong type. */
export function errorOfV3(error: unknown): HttpError | undefined {
  return error instanceof MissingField ? new HttpError(400, error.message) : errorOf(error);
}
