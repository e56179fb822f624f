/** Sends requests to one other node, each as its body without a header. */
export interface RequestSender {
  /**
   * `answered` is called once, never within this call, with the answer's body. Null: there was no answer, and the node
   * may or may not have carried out the request.
   */
  send(
    apiKey: number,
    version: number,
    body: Uint8Array,
    timeoutMs: number,
    onResponse: (response: Uint8Array | null) => void,
  ): void;
}
