/** Variables of config providers in values: `${provider:path:key}`, or `${provider:key}` (KIP-421). */
import { ConfigError, parseType } from './types.ts';

export interface Variable {
  readonly provider: string;
  /** Empty if there is none. */
  readonly path: string;
  readonly key: string;
}

/**
 * Substitutes the configured providers' variables in all values. As in Apache Kafka, other variables are left as text.
 * `lookUp` also receives the config's name.
 */
export function replaceVariables(
  texts: ReadonlyMap<string, string>,
  lookUp: (variable: Variable, name: string) => string,
): Map<string, string> {
  const providers = parseType('config.providers', texts.get('config.providers') ?? '', 'LIST') as readonly string[];
  const replace = (name: string, piece: string): string => {
    const at = piece.indexOf('${');
    const [provider, ...rest] = piece.slice(at + 2, -1).split(':');
    if (at < 0 || !piece.endsWith('}') || rest.length === 0 || !providers.includes(provider)) return piece;
    const path = rest.length > 1 ? rest.shift()! : '';
    return piece.slice(0, at) + lookUp({ provider, path, key: rest.join(':') }, name);
  };
  // A variable ends at the first closing brace.
  const filled = (name: string, text: string) => text.split(/(?<=\})/).map((piece) => replace(name, piece));
  return new Map(Array.from(texts, ([name, text]) => [name, filled(name, text).join('')]));
}

/**
 * Rejects variables that were not resolved when the file was read. Resolving them later would let any client that may
 * alter configs read this machine's files. Throws ConfigError.
 */
export function rejectVariables(texts: ReadonlyMap<string, string>): void {
  if (!texts.has('config.providers')) return;
  replaceVariables(texts, ({ provider }, name) => {
    throw new ConfigError(
      `${name} needs ${provider} of config.providers, which applies only to a node's own configuration file.`,
    );
  });
}
