/** A listener as `NAME://host:port`, with an IPv6 address in brackets. */
export function endpointText(name: string, host: string, port: number): string {
  return `${name}://${host.includes(':') ? `[${host}]` : host}:${port}`;
}
