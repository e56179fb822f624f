import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '../../common/command-error.ts';
import { HttpError } from '../../common/http-error.ts';

/** Extends a Kafka error mapping with the errors of operations. */
export function withOperationErrors(errorOf: (error: unknown) => HttpError | undefined): typeof errorOf {
  const translate: typeof errorOf = (error) => {
    if (error instanceof CommandError) return new HttpError(translate(error.cause)?.code ?? 409, error.message);
    const isDenied = error instanceof KafkaError && error.code === errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    return isDenied ? new HttpError(40301, error.text) : errorOf(error);
  };
  return translate;
}
