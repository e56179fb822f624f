import type { Logger } from '../../base/logger.ts';
import type { Controller } from '../../controller/controller.ts';
import type { RespondWithBody } from '../../controller/controller-requests.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import type { ControllerProperty } from '../../protocol/generated/describe-quorum-response.js';
import { describeQuorumApi } from '../../quorum/describe-quorum.ts';
import type { MetadataLog } from '../../quorum/metadata-log.ts';
import type { Authorizer } from '../../security/authorizer.ts';
import type { Identity } from '../../security/identity.ts';
import type { LocalController } from './channel-requests.ts';
import { quorumError } from './quorum-permission.ts';

export interface LocalControllerParts {
  readonly controller: Pick<Controller, 'isActive' | 'handle'>;
  readonly quorum: Pick<MetadataLog, 'describeQuorum'>;
  readonly properties?: () => ControllerProperty[];
  readonly logger: Logger;
  /** Absent if authorization is disabled. */
  readonly authorizer?: Authorizer | undefined;
  readonly changeVoters?: (key: number, version: number, body: Uint8Array, by: Identity) => Promise<Uint8Array | null>;
}

/** Asks the controller and the quorum of this process directly, as its listener would. */
export function localController(parts: LocalControllerParts): LocalController {
  const { controller, quorum, properties, logger, authorizer, changeVoters } = parts;
  const respondWith = (response: Promise<Uint8Array | null>, respond: RespondWithBody): void => {
    response.then(respond, (error: unknown) => {
      logger.error({ err: error }, 'a request to the quorum failed');
      respond(null);
    });
  };
  return {
    isActive: () => controller.isActive,
    handle: (key, version, body, context, respond) => {
      const isOfQuorum = key === apiKey.DescribeQuorum || (changesVoters(key) && changeVoters !== undefined);
      if (!isOfQuorum) {
        controller.handle(key, version, body, context, respond);
        return;
      }
      const isTrusted = authorizer === undefined || context.isOwnBroker === true;
      const error = isTrusted ? null : quorumError(authorizer.accessOf(context.identity), key, version);
      if (error !== null) respondWith(error, respond);
      else if (key === apiKey.DescribeQuorum)
        respondWith(describeQuorumApi(quorum, version, body, properties), respond);
      else respondWith(changeVoters!(key, version, body, context.identity), respond);
    },
  };
}

function changesVoters(key: number): boolean {
  return key === apiKey.AddRaftVoter || key === apiKey.RemoveRaftVoter;
}
