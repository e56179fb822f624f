import { ConfigError } from './types.ts';
import type { ConfigValues } from './values.ts';

/** Where and how often metrics are sent over OTLP/HTTP. */
export interface OtlpSettings {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly intervalMs: number;
}

const urlForm = /^(https?:\/\/(?:[\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?)(\/[\x21-\x7e]*)?$/i;
const headerForm = /^\s*([\w!#$%&'*+.^`|~-]+)\s*=([\x20-\x7e]*)$/;

/** Returns null if the export is disabled. Throws ConfigError, without quoting values, which may be secret. */
export function otlpSettings(values: ConfigValues): OtlpSettings | null {
  const endpoint = values.text('millrace.metrics.otlp.endpoint');
  if (endpoint === '') return null;
  const [, origin, port = '80', path = '/'] = urlForm.exec(endpoint) ?? [];
  if (origin === undefined || Number(port) > 65_535) {
    throw new ConfigError(
      'millrace.metrics.otlp.endpoint must be an address like http://collector:4318. Credentials belong in millrace.metrics.otlp.headers.',
    );
  }
  const pairs = (values.textOrNull('millrace.metrics.otlp.headers') ?? '').split(',');
  return {
    url: `${origin}${path === '/' ? '/v1/metrics' : path}`,
    headers: Object.fromEntries(pairs.filter((pair) => pair.trim() !== '').map(headerOf)),
    intervalMs: values.number('millrace.metrics.otlp.interval.ms'),
  };
}

/** As in OTEL_EXPORTER_OTLP_HEADERS, a value may have escapes like %20. */
function headerOf(pair: string, index: number): [string, string] {
  const [, name, value] = headerForm.exec(pair) ?? [];
  if (name === undefined || value === undefined) {
    throw new ConfigError(`Entry ${index + 1} of millrace.metrics.otlp.headers is not of the form name=value.`);
  }
  const plain = value.replace(/%([2-6][\da-f]|7[\da-e])/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
  return [name.toLowerCase(), plain.trim()];
}
