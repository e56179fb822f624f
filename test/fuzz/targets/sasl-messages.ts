/** Fuzzes SASL messages, which come from unauthenticated clients, and user-written login module configs. */
import { digests } from '#engine/io/digests.ts';
import { utf8 } from '#engine/protocol/utf8-bytes.ts';
import type { SaslServer, SaslStep } from '#engine/security/sasl/exchange.ts';
import { JaasError, parseJaas } from '#engine/security/sasl/jaas.ts';
import { type ScramMechanism, scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { oauthClient } from '#engine/security/sasl/oauth-client.ts';
import { OauthServer } from '#engine/security/sasl/oauth-server.ts';
import { plainClient, plainServer } from '#engine/security/sasl/plain.ts';
import { ScramClient } from '#engine/security/sasl/scram-client.ts';
import { scramCredential } from '#engine/security/sasl/scram-keys.ts';
import { ScramServer } from '#engine/security/sasl/scram-server.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { damage, damageText } from '../support/damage.ts';
import { FuzzFailure, type FuzzTarget, hex } from '../support/target.ts';

const password = 'secret';
const salted = { salt: new Uint8Array(8), saltedPassword: new Uint8Array(32), iterations: 4096 };
const credential = scramCredential(digests, scramMechanisms[0]!, salted);
const session = { principal: { type: 'User', name: 'alice', fromToken: false } };
const users = {
  find: () => ({ credential, session }),
  isCurrent: () => true,
  findToken: async () => undefined,
  decoy: () => credential,
};
/** Hashing the salted password is slow, so the result is computed only once. */
const quick = { ...digests, stretch: async () => salted.saltedPassword };
const words = [
  'n=',
  'r=',
  'p=',
  'c=',
  'a=',
  '=2C',
  '=',
  ',',
  '\0',
  '\x01',
  'tokenauth=true',
  '"',
  "'",
  ';',
  '/*',
  '//',
  '\\',
];

interface Kind {
  readonly server: () => SaslServer;
  readonly messages: () => Promise<Uint8Array[]>;
}

function scram(mechanism: ScramMechanism): Kind {
  return {
    server: () => new ScramServer(mechanism, users, digests),
    messages: async () => [new ScramClient(mechanism, { name: 'alice', password }, quick).first()],
  };
}

const kinds: readonly Kind[] = [
  {
    server: () => plainServer(new Map([['alice', password]]), digests),
    messages: async () => [plainClient('alice', password).first()],
  },
  {
    server: () => new OauthServer({ check: async () => ({ name: 'alice', expiresAtMs: 1 }) }),
    messages: async () => [oauthClient('a.b.c', new Map([['extension', 'x']])).first()],
  },
  scram(scramMechanisms[0]!),
];

const jaas = 'a.PlainLoginModule required username="alice" password=\'x y\' user_b=c; // end\n';

/**
 * Returns the server's last step, and whether it could parse the first message. SCRAM continues after a corrupt first
 * message, but always rejects the login in the end.
 */
async function login(random: SeededRandom): Promise<{ readonly last: SaslStep; readonly wasRead: boolean }> {
  const { server: start, messages } = pick(random, kinds);
  const [whole] = await messages();
  const isWhole = random.oneIn(3);
  const first = isWhole ? whole! : damage(whole!, random);
  const server = start();
  const step = await take(server, first);
  const wasRead = step.kind !== 'refused';
  if (step.kind !== 'challenge' || !(server instanceof ScramServer)) return { last: step, wasRead };
  const nonce = /r=([^,]*)/.exec(Buffer.from(step.bytes).toString())![1]!;
  const last = await take(server, utf8(damageText(`c=biws,r=${nonce},p=${'A'.repeat(43)}=`, words, random)));
  return { last, wasRead };
}

async function take(server: SaslServer, message: Uint8Array): Promise<SaslStep> {
  try {
    return await server.next(message);
  } catch (error) {
    throw new FuzzFailure(`a message of SASL: ${hex(message)}`, { cause: error });
  }
}

export const saslMessagesTarget: FuzzTarget = {
  name: 'sasl-messages',
  weight: 5,
  casesPerRound: 5000,
  begin: () => ({
    async run(random) {
      if (random.oneIn(4)) return { decoded: readsJaas(random.oneIn(2) ? jaas : damageText(jaas, words, random)) };
      const { last, wasRead } = await login(random);
      if (last.kind === 'refused' && last.reason.includes(password)) throw new FuzzFailure('an error names a secret');
      return { decoded: wasRead };
    },
  }),
};

function readsJaas(text: string): boolean {
  try {
    return parseJaas(text).length > 0;
  } catch (error) {
    if (error instanceof JaasError) return false;
    throw new FuzzFailure(`login modules: ${JSON.stringify(text)}`, { cause: error });
  }
}
