import type { TopicId } from '../../base/brands.ts';
import type { Init } from '../../protocol/types.ts';
import type { Access } from '../access.ts';
import type { AclOperation } from '../acl-codes.ts';
import type { Principal } from '../principal.ts';

/** The inputs of an authorization check, besides the request. */
export interface CheckContext {
  readonly access: Access;
  /** The sender. */
  readonly principal: Principal;
  /** The version of the request. */
  readonly version: number;
  /** Undefined if no topic has this id. */
  topicName(id: TopicId): string | undefined;
}

/** The result of a check. */
export type CheckResult<Req, Res> =
  /** The whole request is refused with this error code. The API has its own form of response for that. */
  | { readonly errorCode: number }
  | { readonly response: Init<Res> }
  /** The parts that the sender may request. `complete` adds the results for the others. */
  | { readonly request: Req; readonly complete?: (response: Init<Res>) => Init<Res> };

/**
 * Decides which parts of a decoded request are allowed, before anything in it is looked up. It runs only if an
 * authorizer is configured.
 */
export type Check<Req = never, Res = never> = (request: Req, context: CheckContext) => CheckResult<Req, Res>;

/** `CheckResult` and `Check` for any API. */
export type AnyCheckResult =
  | { readonly errorCode: number }
  | { readonly response: object }
  | { readonly request: object; readonly complete?: (response: never) => object };
export type AnyCheck = (request: never, context: CheckContext) => AnyCheckResult;

/** Divides items into those for which the operation is allowed and the others. */
export function splitByAccess<T>(
  items: readonly T[],
  isAllowed: (item: T) => boolean,
): { readonly allowed: T[]; readonly refused: T[] } {
  const allowed: T[] = [];
  const refused: T[] = [];
  for (const item of items) (isAllowed(item) ? allowed : refused).push(item);
  return { allowed, refused };
}

/** Merges the results for refused items into the others, in the order of the request. */
export function inOrder<T, A>(items: readonly T[], responses: readonly A[], errorOf: (item: T) => A | null): A[] {
  const left = responses.values();
  const all: A[] = [];
  for (const item of items) {
    const response = errorOf(item) ?? left.next().value;
    if (response !== undefined) all.push(response);
  }
  return [...all, ...left];
}

interface WithTopics<T> {
  readonly topics: readonly T[];
}

type ElementOf<L> = L extends readonly (infer E)[] ? E : never;

/**
 * For requests and responses with a list of topics. `nameOf` returns undefined for a topic that does not exist, which
 * the API itself refuses. `refuse` makes the result for a topic that the client may not use.
 */
export function eachTopic<T, Req extends WithTopics<T>, Res extends { readonly topics: readonly object[] }>(
  operation: AclOperation,
  nameOf: (topic: ElementOf<Req['topics']>, context: CheckContext) => string | undefined,
  refuse: (topic: ElementOf<Req['topics']>, context: CheckContext) => Init<ElementOf<Res['topics']>>,
): Check<Req, Res> {
  return (request, context) => {
    const { allowed, refused } = splitByAccess(request.topics as readonly ElementOf<Req['topics']>[], (topic) => {
      const name = nameOf(topic, context);
      return name === undefined || context.access.allows(operation, 'Topic', name);
    });
    if (refused.length === 0) return { request };
    const responses = refused.map((topic) => refuse(topic, context));
    const complete = (response: Init<Res>): Init<Res> => {
      const { topics } = response as { readonly topics?: readonly object[] };
      return { ...response, topics: [...(topics ?? []), ...responses] } as Init<Res>;
    };
    return { request: { ...request, topics: allowed }, complete };
  };
}
