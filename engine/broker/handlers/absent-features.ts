import { errorCode } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import type { ShareAcknowledgeResponse } from '../../protocol/generated/share-acknowledge-response.js';
import type { ShareFetchResponse } from '../../protocol/generated/share-fetch-response.js';
import type { Init } from '../../protocol/types.ts';
import {
  type Authorisation,
  checkedBy,
  needs,
  type Permission,
  unchecked,
} from '../../security/checks/authorisation.ts';
import { type Api, decoded, type HandlerFactory } from '../api.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * APIs of features that Millrace does not have. Clients and tools guess a broker's version from the APIs that it names,
 * so all are named. They answer like Apache Kafka when the feature is off. No answer is a retriable error, because
 * clients would retry for ever; where Apache Kafka has one, the answer is UNSUPPORTED_VERSION.
 */
function answer<Res, Services = unknown>(
  answerOf: (request: never, context: Request, services: Services) => Init<Res>,
): HandlerFactory<Services> {
  return decoded<never, Res, Services>((request, context, services, respond) =>
    respond(answerOf(request, context, services)),
  );
}

const unsupported = { errorCode: errorCode.UNSUPPORTED_VERSION };
const readGroup = needs('Read', 'Group');

const groups: readonly Api<unknown>[] = [
  {
    key: apiKey.ShareFetch,
    authorise: notChecked(readGroup, needs('Read', 'Topic')),
    absent: 'share groups',
    handler: answer<ShareFetchResponse>(() => unsupported),
  },
  {
    key: apiKey.ShareAcknowledge,
    authorise: notChecked(readGroup, needs('Read', 'Topic')),
    absent: 'share groups',
    handler: answer<ShareAcknowledgeResponse>(() => unsupported),
  },
];

/** The permissions are those of Apache Kafka. All clients get the same answer here, so nothing is checked. */
function notChecked(...permissions: readonly Permission[]): Authorisation {
  return checkedBy(unchecked, ...permissions);
}

export const absentBrokerApis: readonly Api<BrokerServices>[] = groups;
