// RSA key pairs that wrap the data key of each segment.
import { constants, type KeyObject, privateDecrypt, publicEncrypt } from 'node:crypto';
import { StoreError } from '../../base/object-store.ts';

export interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

/** Bouncy Castle's RSA/NONE/OAEPWithSHA3-512AndMGF1Padding, in which MGF1 uses the same hash. */
const padding = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha3-512' };

export class KeyRing {
  private readonly activeId: string;
  private readonly pairs: ReadonlyMap<string, KeyPair>;

  /** New segments use the active pair; the others are for reading. */
  constructor(activeId: string, pairs: ReadonlyMap<string, KeyPair>) {
    this.activeId = activeId;
    this.pairs = pairs;
  }

  /** Returns the wrapped key in the manifest's format, `id:base64`. */
  wrap(dataKey: Uint8Array): string {
    const key = this.pairs.get(this.activeId)!.publicKey;
    return `${this.activeId}:${publicEncrypt({ key, ...padding }, dataKey).toString('base64')}`;
  }

  unwrap(wrapped: string, what: string): Uint8Array {
    const [id, base64 = ''] = wrapped.split(':');
    const name = JSON.stringify(id.slice(0, 100));
    const key = this.pairs.get(id)?.privateKey;
    if (key === undefined) {
      throw new StoreError('refused', `${what} needs the key pair ${name}, which is not in encryption.key.pairs`);
    }
    try {
      return privateDecrypt({ key, ...padding }, Buffer.from(base64, 'base64'));
    } catch (error) {
      const cause = (error as Error).message;
      throw new StoreError('refused', `The key pair ${name} is not the one that encrypted ${what}: ${cause}`);
    }
  }
}
