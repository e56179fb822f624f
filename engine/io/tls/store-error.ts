/** A key store or trust store that cannot be used. The message names the file, or the configuration key. */
export class KeyStoreError extends Error {
  override readonly name = 'KeyStoreError';
}
