/** Strimzi's OAuth over PLAIN, for clients that lack OAUTHBEARER. The password is a client's secret, or a token. */
import { refused, type SaslServer, type SaslStep, userPrincipal } from './exchange.ts';
import type { TokenChecker } from './oauth-server.ts';
import { parsePlain } from './plain.ts';

const tokenPrefix = '$accessToken:';
const told = 'Authentication failed: credentials for user could not be verified';

export function oauthOverPlainServer(tokens: TokenChecker): SaslServer {
  return { next: (message) => check(message, tokens) };
}

async function check(message: Uint8Array, tokens: TokenChecker): Promise<SaslStep> {
  const given = parsePlain(message);
  if ('kind' in given) return given;
  const { authorizationId, name, password } = given;
  if (authorizationId !== '' && authorizationId !== name)
    return refused('the client requested an authorization id that is different from its username', told);
  const hasPrefix = password.startsWith(tokenPrefix);
  const isToken = hasPrefix || tokens.checkClient === undefined;
  const checked = isToken
    ? await tokens.check(hasPrefix ? password.slice(tokenPrefix.length) : password)
    : await tokens.checkClient!(name, password);
  if (typeof checked === 'string') return refused(checked, told);
  if (isToken && checked.name !== name) return refused("the username is not the token's principal", told);
  // As in Strimzi, the session outlasts the token, because many of these clients cannot re-authenticate.
  return { kind: 'authenticated', bytes: new Uint8Array(0), session: { principal: userPrincipal(checked.name) } };
}
