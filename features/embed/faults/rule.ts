/** Fault rules, and their validation. */
import { didYouMean } from '#engine/base/similar-word.ts';
import { apiTable } from '#engine/protocol/api-table.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { type ApiName, canFail, canMatchBy } from './api-shapes.ts';
import { FieldReader } from './field-reader.ts';

export type RuleEffect =
  | { readonly kind: 'error'; readonly code: number }
  | { readonly kind: 'delay'; readonly ms: number }
  | { readonly kind: 'close-connection' | 'lose-response' };

/** A field that is undefined matches everything. */
export interface RuleFilter {
  readonly api?: ApiName | undefined;
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
  readonly group?: string | undefined;
  readonly clientId?: string | undefined;
}

export interface CheckedRule extends RuleFilter {
  /** If undefined, the rule applies until it is removed. */
  readonly times?: number | undefined;
  readonly effect: RuleEffect;
}

const fields = ['api', 'topic', 'partition', 'group', 'clientId', 'times', 'effect'];
const plainEffects = ['close-connection', 'lose-response'] as const;
const effects = "'close-connection', 'lose-response', { error } or { delayMs }";
const maxDelayMs = 3_600_000;

/** The APIs that clients send to a broker. */
const clientApis = apiTable
  .filter(({ advertised, clusterAction }) => advertised && !clusterAction)
  .map(({ name }) => name as ApiName);

/** Throws a RangeError whose message begins with the field. */
export function checkRule(given: unknown): CheckedRule {
  const reader = new FieldReader(given, 'a fault rule', fields);
  const rule = {
    api: apiOf(reader.optionalText('api')),
    topic: reader.optionalText('topic'),
    partition: reader.optionalInteger('partition', 0),
    group: reader.optionalText('group'),
    clientId: reader.optionalText('clientId'),
    times: reader.optionalInteger('times', 1),
    effect: effectOf(reader.value('effect')),
  };
  const { api, effect } = rule;
  if (rule.partition !== undefined && rule.topic === undefined) throw new RangeError('partition: it needs a topic');
  for (const field of ['topic', 'partition', 'group'] as const) {
    if (api !== undefined && rule[field] !== undefined && !canMatchBy(api, field)) {
      throw new RangeError(`${field}: ${api} requests cannot be matched by ${field}`);
    }
  }
  if (effect.kind !== 'error') return rule;
  if (api === undefined) throw new RangeError('api: a rule with an error must name its API');
  if (!canFail(api))
    throw new RangeError(`effect: ${api} cannot be given an error; use a delay or close the connection`);
  return rule;
}

function apiOf(name: string | undefined): ApiName | undefined {
  const api = clientApis.find((each) => each === name);
  if (name === undefined || api !== undefined) return api;
  throw new RangeError(`api: unknown client API ${name}${didYouMean(name, clientApis)}`);
}

function effectOf(given: unknown): RuleEffect {
  const kind = plainEffects.find((each) => each === given);
  if (kind !== undefined) return { kind };
  if (typeof given !== 'object' || given === null || Object.keys(given).length !== 1) {
    const hint = typeof given === 'string' ? didYouMean(given, plainEffects) : '';
    throw new RangeError(`effect: one of ${effects} is expected${hint}`);
  }
  const reader = new FieldReader(given, 'effect', ['error', 'delayMs'], 'effect.');
  if ('error' in given) return { kind: 'error', code: codeOf(given.error) };
  return { kind: 'delay', ms: reader.integer('delayMs', 0, maxDelayMs) };
}

function codeOf(given: unknown): number {
  const name = typeof given === 'number' ? errorName(given) : given;
  if (typeof name === 'string' && name !== 'NONE' && Object.hasOwn(errorCode, name)) {
    return errorCode[name as keyof typeof errorCode];
  }
  const hint = typeof given === 'string' ? didYouMean(given, Object.keys(errorCode)) : '';
  throw new RangeError(`effect.error: ${String(given)} is not the name or code of a Kafka error${hint}`);
}
