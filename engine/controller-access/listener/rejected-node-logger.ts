import type { Logger } from '../../base/logger.ts';
import type { Request } from '../../broker/request.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { principalText } from '../../security/principal.ts';

/** The maximum number of principals to log. */
const maxNamed = 100;

/**
 * Logs each node that is not authorized to join the quorum, once. Until a controller has loaded the ACLs, it admits
 * only super users, so controllers whose principal is missing from `super.users` never elect a leader.
 */
export function rejectedNodeLogger(logger: Logger): (request: Request) => void {
  const named = new Set<string>();
  return ({ api, identity }) => {
    if (api.key !== apiKey.Vote && api.key !== apiKey.Fetch) return;
    const principal = principalText(identity.principal);
    if (named.has(principal) || named.size >= maxNamed) return;
    named.add(principal);
    const { host } = identity;
    logger.warn(
      { principal, host, request: api.name },
      `a node was denied access: super.users does not include ${principal}`,
    );
  };
}
