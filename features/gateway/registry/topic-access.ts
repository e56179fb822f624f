import type { Client } from '#client/client.ts';
import { allows } from '#client/permitted.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { AclOperation } from '#engine/security/acl-codes.ts';
import { HttpError } from '../../common/http-error.ts';
import type { SubjectAcls } from './subject-access.ts';

/** How long a caller's permissions are cached. */
const freshMs = 10_000;
const maxCachedTopics = 1000;
const topicsPerRequest = 500;

interface Permissions {
  /** A bit for each operation. */
  readonly operations: number;
  readonly isMissing: boolean;
}

/**
 * The callers' permissions on the topics that govern schemas. Only grants are taken from the cache, because a missing
 * permission may just have been granted.
 */
export class TopicAccess {
  readonly #schemaTopic: string;
  readonly #known = new WeakMap<Client, { readonly sinceMs: number; readonly byTopic: Map<string, Permissions> }>();

  constructor(schemaTopic: string) {
    this.#schemaTopic = schemaTopic;
  }

  /** Returns whether the caller can see the schema topic. Throws HttpError if it lacks the permission on it. */
  async need(operation: 'Read' | 'Write', caller: Client): Promise<boolean> {
    const topic = this.#schemaTopic;
    const cached = this.#cacheOf(caller).get(topic);
    // A missing topic may be created at any moment.
    if (cached?.isMissing === false && allows(cached.operations, operation)) return true;
    const permissions = (await this.#fetch([topic], caller)).get(topic);
    if (permissions === undefined || permissions.isMissing) return false;
    if (allows(permissions.operations, operation)) return true;
    throw new HttpError(40301, `User is denied operation ${operation} on the topic ${topic}, which holds the schemas`);
  }

  subjectAcls(currentCaller: () => Promise<Client>): SubjectAcls {
    return {
      schemaTopic: this.#schemaTopic,
      permitted: async (wanted, topics) => this.#permitted(wanted, topics, await currentCaller()),
      cachedGrants: async (wanted) => this.#grantsIn(this.#cacheOf(await currentCaller()), wanted),
    };
  }

  #grantsIn(known: ReadonlyMap<string, Permissions>, wanted: readonly AclOperation[]): (topic: string) => boolean {
    const grants = (topic: string): boolean => wanted.some((each) => allows(known.get(topic)?.operations ?? 0, each));
    return grants(this.#schemaTopic) ? () => true : grants;
  }

  async #permitted(
    wanted: readonly AclOperation[],
    topics: ReadonlySet<string>,
    caller: Client,
  ): Promise<ReadonlySet<string>> {
    const without = (names: readonly string[], known: ReadonlyMap<string, Permissions>): string[] => {
      const isGranted = this.#grantsIn(known, wanted);
      return names.filter((name) => !isGranted(name));
    };
    let denied = without([...topics], this.#cacheOf(caller));
    denied = without(denied, await this.#fetch(denied, caller));
    // The schema topic comes last, so that an application's usual requests leave no denial in the audit log.
    if (denied.length > 0) denied = without(denied, await this.#fetch([this.#schemaTopic], caller));
    return topics.difference(new Set(denied));
  }

  #cacheOf(caller: Client): Map<string, Permissions> {
    let known = this.#known.get(caller);
    if (known === undefined || performance.now() - known.sinceMs > freshMs) {
      known = { sinceMs: performance.now(), byTopic: new Map() };
      this.#known.set(caller, known);
    }
    return known.byTopic;
  }

  /** Brokers also report the operations on a topic that does not exist. */
  async #fetch(names: readonly string[], caller: Client): Promise<Map<string, Permissions>> {
    const cache = this.#cacheOf(caller);
    const found = new Map<string, Permissions>();
    for (let from = 0; from < names.length; from += topicsPerRequest) {
      const topics = names.slice(from, from + topicsPerRequest).map((name) => ({ name }));
      const request = { topics, allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true };
      for (const topic of (await caller.call(apiKey.Metadata, request)).topics) {
        const operations =
          topic.errorCode === errorCode.TOPIC_AUTHORIZATION_FAILED ? 0 : topic.topicAuthorizedOperations;
        found.set(topic.name!, { operations, isMissing: topic.errorCode === errorCode.UNKNOWN_TOPIC_OR_PARTITION });
      }
    }
    for (const [name, permissions] of found) {
      cache.delete(name);
      if (permissions.operations !== 0 && cache.size < maxCachedTopics) cache.set(name, permissions);
    }
    return found;
  }
}
