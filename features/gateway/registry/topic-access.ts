import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { aclOperation } from '#engine/security/acl-codes.ts';
import { HttpError } from '../../common/http-error.ts';

/** How long a caller's permissions are cached. */
const freshMs = 10_000;
/** The broker has no authorizer, and returned no permissions. */
const operationsOmitted = -(2 ** 31);

interface Permissions {
  readonly atMs: number;
  /** A bit for each operation; null if there is no such topic, or the caller may not see it. */
  readonly operations: number | null;
}

/**
 * Schema permissions follow the schema topic's ACLs: Read allows reading schemas, and Write allows registering them.
 */
export class TopicAccess {
  readonly #topic: string;
  readonly #known = new WeakMap<Client, Permissions>();

  constructor(topic: string) {
    this.#topic = topic;
  }

  /** Returns whether the caller can see the topic. Throws HttpError if it lacks the permission. */
  async need(operation: 'Read' | 'Write', caller: Client): Promise<boolean> {
    const allows = ({ operations }: Permissions): boolean =>
      operations === operationsOmitted || ((operations ?? 0) & (1 << aclOperation[operation])) !== 0;
    let permissions = this.#known.get(caller);
    // Denials are always rechecked, because the permission may just have been granted.
    if (permissions === undefined || !allows(permissions) || performance.now() - permissions.atMs > freshMs) {
      permissions = { atMs: performance.now(), operations: await this.#fetchOperations(caller) };
      // A missing topic is not remembered, because it may be created at any moment.
      if (permissions.operations !== null) this.#known.set(caller, permissions);
    }
    if (permissions.operations === null) return false;
    if (allows(permissions)) return true;
    throw new HttpError(
      40301,
      `User is denied operation ${operation} on the topic ${this.#topic}, which holds the schemas`,
    );
  }

  async #fetchOperations(caller: Client): Promise<number | null> {
    const request = {
      topics: [{ name: this.#topic }],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    };
    const [topic] = (await caller.call(apiKey.Metadata, request)).topics;
    if (topic === undefined || topic.errorCode === errorCode.UNKNOWN_TOPIC_OR_PARTITION) return null;
    return topic.errorCode === errorCode.TOPIC_AUTHORIZATION_FAILED ? 0 : topic.topicAuthorizedOperations;
  }
}
