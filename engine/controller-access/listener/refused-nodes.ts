import type { Logger } from '../../base/logger.ts';
import type { Request } from '../../broker/request.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { principalText } from '../../security/principal.ts';

/** Further principals are not named in the log. */
const maxNamed = 100;

/**
 * Logs nodes that may not take part in the quorum, each once. Until a controller has read the ACLs, it lets only super
 * users do that; so controllers whose `super.users` lacks their principal never get a leader.
 */
export function refusedNodes(logger: Logger): (request: Request) => void {
  const named = new Set<string>();
  return ({ api, identity }) => {
    if (api.key !== apiKey.Vote && api.key !== apiKey.Fetch) return;
    const principal = principalText(identity.principal);
    if (named.has(principal) || named.size >= maxNamed) return;
    named.add(principal);
    const { host } = identity;
    logger.warn({ principal, host, request: api.name }, `a node is refused: super.users does not name ${principal}`);
  };
}
