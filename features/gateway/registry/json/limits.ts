import { writeJson } from '../../http/json-text.ts';
import type { JsonObject } from './node.ts';
import { compareNumbers, isMultiple, isNumber } from './numbers.ts';

/** A keyword whose value narrows the accepted values of a type. */
interface Limit {
  readonly keyword: string;
  /** Returns the change type if the new limit is stricter. An absent or invalid limit accepts everything. */
  readonly change: (now: unknown, then: unknown) => string | undefined;
}

export interface NarrowerLimit {
  readonly keyword: string;
  readonly errorType: string;
  readonly reason: string;
}

function limit<Value>(
  keyword: string,
  [narrowed, added]: readonly [narrowed: string, added: string],
  isLimit: (value: unknown) => value is Value,
  isWider: (now: Value, then: Value) => boolean,
): Limit {
  const change: Limit['change'] = (now, then) => {
    if (!isLimit(now)) return undefined;
    if (!isLimit(then)) return added;
    return isWider(now, then) ? undefined : narrowed;
  };
  return { keyword, change };
}

function max(keyword: string, name: string): Limit {
  return limit(
    keyword,
    [`${name}_DECREASED`, `${name}_ADDED`],
    isNumber,
    (now, then) => compareNumbers(now, then) >= 0,
  );
}

function min(keyword: string, name: string): Limit {
  return limit(
    keyword,
    [`${name}_INCREASED`, `${name}_ADDED`],
    isNumber,
    (now, then) => compareNumbers(now, then) <= 0,
  );
}

const isText = (value: unknown): value is string => typeof value === 'string';
const isTrue = (value: unknown): value is true => value === true;

const limits: Readonly<Record<'string' | 'number' | 'object' | 'array', readonly Limit[]>> = {
  string: [
    max('maxLength', 'MAX_LENGTH'),
    min('minLength', 'MIN_LENGTH'),
    limit('pattern', ['PATTERN_CHANGED', 'PATTERN_ADDED'], isText, (now, then) => now === then),
  ],
  number: [
    max('maximum', 'MAXIMUM'),
    min('minimum', 'MINIMUM'),
    max('exclusiveMaximum', 'EXCLUSIVE_MAXIMUM'),
    min('exclusiveMinimum', 'EXCLUSIVE_MINIMUM'),
    limit('multipleOf', ['MULTIPLE_OF_CHANGED', 'MULTIPLE_OF_ADDED'], isNumber, (now, then) => isMultiple(then, now)),
  ],
  object: [max('maxProperties', 'MAX_PROPERTIES'), min('minProperties', 'MIN_PROPERTIES')],
  array: [
    max('maxItems', 'MAX_ITEMS'),
    min('minItems', 'MIN_ITEMS'),
    max('maxContains', 'MAX_CONTAINS'),
    min('minContains', 'MIN_CONTAINS'),
    limit('uniqueItems', ['UNIQUE_ITEMS_ADDED', 'UNIQUE_ITEMS_ADDED'], isTrue, () => true),
  ],
};

/** The limits that the new schema tightens. */
export function narrowerLimits(type: keyof typeof limits, now: JsonObject, then: JsonObject): NarrowerLimit[] {
  const narrower = limits[type].flatMap(({ keyword, change }) => {
    const [own, before] = [now[keyword], then[keyword]];
    const errorType = change(own, before);
    if (errorType === undefined) return [];
    const reason = `is ${writeJson(own)}, and was ${before === undefined ? 'absent' : writeJson(before)}`;
    return [{ keyword, errorType, reason }];
  });
  return type === 'number' ? [...narrower, ...newlyExclusive(now, then)] : narrower;
}

/** In draft 4, `exclusiveMaximum: true` makes `maximum` exclusive. */
function newlyExclusive(now: JsonObject, then: JsonObject): NarrowerLimit[] {
  const pairs = [
    ['exclusiveMaximum', 'maximum', 'EXCLUSIVE_MAXIMUM_ADDED'],
    ['exclusiveMinimum', 'minimum', 'EXCLUSIVE_MINIMUM_ADDED'],
  ] as const;
  return pairs.flatMap(([keyword, limited, errorType]) => {
    const [own, before] = [now[limited], then[limited]];
    const isNew = now[keyword] === true && then[keyword] !== true;
    if (!isNew || !isNumber(own) || !isNumber(before) || compareNumbers(own, before) !== 0) return [];
    return [{ keyword, errorType, reason: `removes the value of ${limited}` }];
  });
}
