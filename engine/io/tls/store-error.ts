/** A key store or trust store that cannot be used. The message names the file, or the configuration key. */
export class KeyStoreError extends Error {
  override readonly name = 'KeyStoreError';
}

/** The password of a store or of its key is wrong. */
export class WrongPassword extends Error {
  override readonly name = 'WrongPassword';
}
