/** Sends requests to one other node, each as its body without a header. */
export interface RequestSender {
  /**
   * The callback is called once, never within this call, with the response body. Null means that there was no response,
   * and the node may or may not have carried out the request.
   */
  send(
    apiKey: number,
    version: number,
    body: Uint8Array,
    timeoutMs: number,
    onResponse: (response: Uint8Array | null) => void,
  ): void;
}
