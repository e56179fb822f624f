/** A list that several responses share. It never changes, so the Writer encodes it only once for each version. */
export class CachedList<T extends { readonly errorCode: number }> extends Array<T> {
  readonly encodings: (Uint8Array | undefined)[] = [];
}
