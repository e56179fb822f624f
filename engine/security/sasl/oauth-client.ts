import { decodeUtf8 } from '../../protocol/utf8.ts';
import { utf8 } from '../../protocol/utf8-bytes.ts';
import { type SaslClient, SaslRejection } from './exchange.ts';

/** The client's side of OAUTHBEARER. `extensions` are sent to the server as pairs of names and values. */
export function oauthClient(token: string, extensions: ReadonlyMap<string, string> = new Map()): SaslClient {
  const pairs = Array.from(extensions, ([name, value]) => `${name}=${value}\x01`).join('');
  return {
    mechanism: 'OAUTHBEARER',
    first: () => utf8(`n,,\x01auth=Bearer ${token}\x01${pairs}\x01`),
    next(challenge) {
      if (challenge.length === 0) return null;
      throw new SaslRejection(`the server refused the token: ${decodeUtf8(challenge, 0, challenge.length)}`);
    },
  };
}
