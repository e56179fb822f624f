/** Keys and tokens are short, so longer responses are rejected. */
const maxBytes = 1024 * 1024;

export interface ProviderResponse {
  readonly status: number;
  readonly text: string;
}

/** Sends a request to an OAuth provider. Throws an Error that names the cause. */
export async function requestFromProvider(url: string, options: RequestInit): Promise<ProviderResponse> {
  const response = await fetch(url, options).catch((error: Error & { cause?: NodeJS.ErrnoException }) => {
    // The error itself only says that the request failed.
    const { cause } = error;
    throw cause === undefined ? error : new Error(cause.message || cause.code, { cause });
  });
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of response.body ?? []) {
    bytes += part.length;
    if (bytes > maxBytes) throw new Error(`the response has more than ${maxBytes} bytes`);
    parts.push(part);
  }
  return { status: response.status, text: Buffer.concat(parts).toString() };
}
