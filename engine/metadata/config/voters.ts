/** `controller.quorum.voters` and `controller.quorum.bootstrap.servers`. */

export interface ConfiguredVoter {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

const hostPort = /^(?:[0-9a-zA-Z\-%._]*:\/\/)?\[?([0-9a-zA-Z\-%._:]*)\]?:([0-9]+)$/;

/** Parses `host:port` or `[v6]:port`. Returns null for anything else. */
export function parseHostPort(text: string): HostPort | null {
  const match = hostPort.exec(text);
  if (match === null) return null;
  return { host: match[1], port: Number(match[2]) };
}

/** Returns Kafka's message for an out-of-range port, or null. Otherwise a typo would surface only when connecting. */
function portError({ port }: HostPort): string | null {
  return port > 65_535 ? `port out of range:${port}` : null;
}

const voterForm = 'Each entry should be in the form `{id}@{host}:{port}`.';

export function votersError(entries: readonly string[]): string | null {
  for (const entry of entries) {
    const parsed = parseVoter(entry);
    if (typeof parsed === 'string') return parsed;
  }
  return null;
}

/** The entries must have been validated by `votersError`. */
export function parseVoters(entries: readonly string[]): ConfiguredVoter[] {
  return entries.map(parseVoter).filter((voter) => typeof voter !== 'string');
}

function parseVoter(entry: string): ConfiguredVoter | string {
  const parts = entry.split('@');
  if (parts.length !== 2) return `Invalid configuration value for controller.quorum.voters. ${voterForm}`;
  if (!/^[+-]?[0-9]{1,10}$/.test(parts[0])) {
    return `Failed to parse voter ID as an integer from ${parts[0]}`;
  }
  const address = parseHostPort(parts[1]);
  if (address === null) {
    return `Failed to parse host name from entry ${entry} for the configuration controller.quorum.voters. ${voterForm}`;
  }
  if (address.host === '0.0.0.0') return `Host string (${address.host}) is not routeable`;
  return portError(address) ?? { nodeId: Number(parts[0]), ...address };
}

export function bootstrapServersError(entries: readonly string[]): string | null {
  for (const entry of entries) {
    const address = parseHostPort(entry);
    if (address === null) {
      return `Failed to parse host name from ${entry} for the configuration controller.quorum.bootstrap.servers. Each entry should be in the form "{host}:{port}"`;
    }
    const error = portError(address);
    if (error !== null) return error;
  }
  return null;
}
