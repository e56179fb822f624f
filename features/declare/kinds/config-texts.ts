/** What `apply` may print about configs. */
import { KafkaError } from '#client/errors.ts';
import { didYouMean } from '#engine/base/similar-word.ts';
import { dynamicOnlyBrokerKeys, nodeKeys } from '#engine/metadata/config/definitions.ts';
import { brokerSynonyms } from '#engine/metadata/config/synonyms.ts';
import { CommandError } from '../../common/command-error.ts';
import type { GivenSettings } from '../desired-state.ts';
import type { Field } from '../field.ts';

function brokerKey(name: string) {
  const keys = brokerSynonyms(name).map((each) => nodeKeys.get(each) ?? dynamicOnlyBrokerKeys.get(each));
  return keys.find((key) => key !== undefined);
}

/** A plugin's config has no known type, so guess from its name. */
export function isSecretKey(name: string): boolean {
  const key = brokerKey(name);
  return key === undefined ? /password|secret|jaas|credential|\.key$/i.test(name) : key.type === 'PASSWORD';
}

/** Brokers store any key, because it may be a plugin's. */
export function unknownKeyNote(name: string): string | undefined {
  if (brokerKey(name) !== undefined) return undefined;
  return `${name} is not a config that Millrace recognizes${didYouMean(name, nodeKeys.keys())}; brokers store it, and may ignore it`;
}

/**
 * Throws CommandError if a broker rejected the configs. The message gives the config's line, with secrets redacted.
 *
 * @param written the configs as written in the file.
 */
export function throwIfConfigError(
  { errorCode, errorMessage }: { readonly errorCode: number; readonly errorMessage: string | null },
  about: string,
  configs: GivenSettings,
  written: Field | undefined,
): void {
  if (errorCode === 0) return;
  const secrets = [...configs].filter(([key, value]) => typeof value !== 'string' || isSecretKey(key));
  // A broker's message may quote the trimmed value or a single list item.
  const pieces = secrets
    .map(([, value]) => (typeof value === 'string' ? value : value.read()))
    .flatMap((text) => [text, ...text.split(',')].flatMap((piece) => piece.trim() || []))
    .sort((a, b) => b.length - a.length);
  const text = pieces.reduce((rest, piece) => rest.replaceAll(piece, '(secret)'), errorMessage ?? '');
  const [refused] = [...configs.keys()]
    .filter((key) => errorMessage?.includes(key))
    .sort((a, b) => b.length - a.length);
  const place = refused === undefined ? undefined : written?.entries().get(refused)?.place;
  const { message } = new KafkaError(errorCode, about, text);
  throw new CommandError(place === undefined ? message : `${place}: ${message}`);
}
