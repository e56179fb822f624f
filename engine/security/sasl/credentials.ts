import { toBase64 } from '../../base/base64.ts';
import type { Digests } from '../../base/digests.ts';
import type { UserScramCredentialRecord } from '../../protocol/generated/user-scram-credential-record.js';
import { utf8 } from '../../protocol/utf8-bytes.ts';
import type { CredentialRecords } from './credential-table.ts';
import { type UsedCredential, userPrincipal } from './exchange.ts';
import { type ScramMechanism, scramIterations, scramMechanisms } from './mechanisms.ts';
import { type ScramCredential, saltPassword, scramCredential } from './scram-keys.ts';
import type { ScramUser, ScramUsers } from './scram-server.ts';
import { tokenHmac } from './tokens.ts';

/** The size of the token credential cache. Computing a credential takes a few milliseconds on another thread. */
const rememberedTokens = 10_000;

/** Users and delegation tokens that can authenticate with SCRAM. */
export class StoredScramUsers implements ScramUsers {
  private readonly records: CredentialRecords;
  private readonly digests: Digests;
  /** `delegation.token.secret.key`; null if there are no tokens. */
  private readonly tokenSecret: string | null;
  private readonly wallMs: () => number;
  private readonly tokenCredentials = new Map<string, Promise<ScramCredential>>();
  private templates = new Map<ScramMechanism, ScramCredential>();
  private templatesVersion = -1;

  constructor(records: CredentialRecords, digests: Digests, tokenSecret: string | null, wallMs: () => number) {
    this.records = records;
    this.digests = digests;
    this.tokenSecret = tokenSecret;
    this.wallMs = wallMs;
  }

  find(mechanism: ScramMechanism, name: string): ScramUser | undefined {
    const credential = this.records.scram(mechanism.number, name);
    return credential && { credential, session: { principal: userPrincipal(name) } };
  }

  async findToken(mechanism: ScramMechanism, id: string): Promise<ScramUser | undefined> {
    const token = this.records.token(id);
    if (token === undefined || this.tokenSecret === null) return undefined;
    const expiresAtMs = Number(token.expirationTimestamp);
    if (expiresAtMs <= this.wallMs()) return undefined;
    const credential = await this.credentialOfToken(mechanism, id, this.tokenSecret);
    const [type = 'User', name = ''] = token.owner.split(/:(.*)/s);
    return { credential, session: { principal: { type, name, fromToken: true }, expiresAtMs } };
  }

  isCurrent(mechanism: ScramMechanism, used: UsedCredential): boolean {
    if (used.kind === 'token') return Number(this.records.token(used.id)?.expirationTimestamp ?? 0) > this.wallMs();
    const current = this.records.scram(mechanism.number, used.name);
    return current !== undefined && this.digests.equal(current.storedKey, used.digest);
  }

  /**
   * A credential for a name that does not exist. It looks the same on every node and in each attempt, because salt and
   * keys follow from the name and a secret that all nodes have: the credential of the first user in alphabetical order.
   */
  decoy(mechanism: ScramMechanism, name: string): ScramCredential {
    const model = this.templateOf(mechanism);
    const { digest } = mechanism;
    const derive = (use: string): Uint8Array => this.digests.hmac(digest, model.serverKey, utf8(`${use} ${name}`));
    const salt = derive('salt').subarray(0, model.salt.length);
    return { salt, iterations: model.iterations, storedKey: derive('stored key'), serverKey: derive('server key') };
  }

  private templateOf(mechanism: ScramMechanism): ScramCredential {
    if (this.templatesVersion !== this.records.changes) {
      this.templates = this.findTemplates();
      this.templatesVersion = this.records.changes;
    }
    return this.templates.get(mechanism) ?? withoutUsers;
  }

  private findTemplates(): Map<ScramMechanism, ScramCredential> {
    const first = new Map<ScramMechanism, UserScramCredentialRecord>();
    for (const record of this.records.allScram()) {
      const mechanism = scramMechanisms.find(({ number }) => number === record.mechanism);
      const known = mechanism && first.get(mechanism);
      if (mechanism !== undefined && (known === undefined || record.name < known.name)) first.set(mechanism, record);
    }
    return first;
  }

  /** A token authenticates with its HMAC as the password. */
  private credentialOfToken(mechanism: ScramMechanism, id: string, secret: string): Promise<ScramCredential> {
    const key = `${mechanism.number}:${id}`;
    const known = this.tokenCredentials.get(key);
    if (known !== undefined) return known;
    const password = toBase64(tokenHmac(this.digests, secret, id));
    const made = saltPassword(this.digests, mechanism, password, scramIterations.min).then((salted) =>
      scramCredential(this.digests, mechanism, salted),
    );
    if (this.tokenCredentials.size >= rememberedTokens)
      this.tokenCredentials.delete(this.tokenCredentials.keys().next().value!);
    this.tokenCredentials.set(key, made);
    made.catch(() => this.tokenCredentials.delete(key));
    return made;
  }
}

const withoutUsers: ScramCredential = {
  salt: new Uint8Array(26),
  iterations: scramIterations.min,
  storedKey: new Uint8Array(0),
  serverKey: new Uint8Array(1),
};
