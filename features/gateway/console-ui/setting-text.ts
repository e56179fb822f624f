/** Formats and parses human-readable config values. */
import { timeSpan } from './texts.ts';

const timeUnits = { ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 };
const binaryUnits = { b: 1, kib: 2 ** 10, mib: 2 ** 20, gib: 2 ** 30, tib: 2 ** 40 };
const sizeUnits = { ...binaryUnits, kb: 1e3, mb: 1e6, gb: 1e9, tb: 1e12 };
const msByEnding = new Map([
  ['ms', timeUnits.ms],
  ['seconds', timeUnits.s],
  ['secs', timeUnits.s],
  ['minutes', timeUnits.min],
  ['hours', timeUnits.h],
]);
/** Approximately Java's Long.MAX_VALUE. */
const unlimited = 9e18;

const unitMsOf = (name: string): number | undefined => msByEnding.get(name.split('.').at(-1)!);
const isRate = (name: string): boolean => /\.bytes\.per\.second$|\.throttled\.rate$/.test(name);
const isSize = (name: string): boolean => isRate(name) || /\.bytes$|\.buffer\.size$/.test(name);

/** `7 days` for 604800000 in `retention.ms`; null if the value reads well as it is. */
export function readableValue(name: string, value: string | null): string | null {
  const unitMs = unitMsOf(name);
  if (value === null || !/^-?\d+$/.test(value) || (unitMs === undefined && !isSize(name))) return null;
  const amount = Number(value);
  if (amount === -2 && name.includes('local.retention')) return `same as ${name.replace('local.', '')}`;
  if (amount >= unlimited || (amount === -1 && name.includes('retention'))) return 'unlimited';
  if (unitMs !== undefined) return amount * unitMs < 1000 ? null : timeSpan(amount * unitMs);
  const power = Math.min(4, Math.floor(Math.log2(amount) / 10));
  if (amount < 1024) return null;
  return `${Number((amount / 1024 ** power).toFixed(1))} ${'KMGT'[power - 1]}iB${isRate(name) ? '/s' : ''}`;
}

/** An example of what `toConfigUnit` accepts for this setting; empty if it has no unit. */
export function unitHint(name: string): string {
  if (unitMsOf(name) !== undefined) return 'You can add a unit: ms, s, min, h or d.';
  return isSize(name) ? 'You can add a unit, such as MB or GiB.' : '';
}

/** Converts `7d` or `1 GiB` to the config's own unit. Other text is passed on for the broker to validate. */
export function toConfigUnit(name: string, text: string): string {
  const [, digits, word = ''] = /^\s*(\d+(?:\.\d+)?)\s*([a-z]+)\s*$/i.exec(text) ?? [];
  const unitMs = unitMsOf(name);
  const units: Record<string, number> = unitMs !== undefined ? timeUnits : isSize(name) ? sizeUnits : {};
  if (!Object.hasOwn(units, word.toLowerCase())) return text;
  // The rounding only removes floating-point error, as in 1.1 s.
  const amount = Number((Number(digits) * units[word.toLowerCase()]!).toFixed(3)) / (unitMs ?? 1);
  return Number.isSafeInteger(amount) ? String(amount) : text;
}

const entities: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', nbsp: ' ' };

/** Apache Kafka's documentation is HTML. The result is shown as text. */
export function plainDocumentation(html: string): string {
  return html
    .replace(/<\/?(?:a|b|code|em|i|strong)(?:\s[^<>]*)?>/g, '')
    .replace(/<\/?(?:br|li|ol|p|pre|ul)\s*\/?>/g, ' ')
    .replace(/&(lt|gt|amp|quot|nbsp);/g, (_, name: string) => entities[name]!)
    .replace(/\s+/g, ' ')
    .trim();
}
