/** A key store or trust store that cannot be used. The message names the file, or the configuration key. */
export class KeyStoreError extends Error {
  override readonly name = 'KeyStoreError';
}

/** The password of a store or of its key is wrong. */
export class WrongPassword extends Error {
  override readonly name = 'WrongPassword';
}

/**
 * Rejected files are read again at least this often without a change. The stores in use may expire meanwhile, and a
 * timer does not follow a corrected clock.
 */
export const maxStoreRetryMs = 600_000;

/** A store or revocation list that cannot replace the one in use yet, as when its issuer's clock is ahead. */
export class NotValidYet extends KeyStoreError {
  readonly untilMs: number;

  constructor(message: string, untilMs: number) {
    super(message);
    this.untilMs = untilMs;
  }
}
