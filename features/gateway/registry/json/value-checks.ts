import { InvalidSchema } from '../schema-format.ts';
import { EvaluatedKeys, type JsonCheck } from './check-run.ts';
import { fingerprintOf } from './fingerprint.ts';
import { entriesOf, isObject, isSchema, type JsonObject, type JsonSchema } from './node.ts';
import { isInteger, isNumber, type JsonNumber } from './numbers.ts';
import type { TextMatcher } from './patterns.ts';
import type { JsonReferences } from './references.ts';
import { limitChecks } from './value-limits.ts';

const acceptAll: JsonCheck = () => null;

/**
 * Builds JSON Schema validators without generating code, in memory linear in the schema's size. All drafts are
 * supported, and each schema uses its own draft's keywords.
 */
export class JsonChecks {
  private readonly references: JsonReferences;
  private readonly patternOf: (pattern: string) => TextMatcher;
  private readonly cache = new Map<JsonObject, JsonCheck>();

  constructor(references: JsonReferences, patternOf: (pattern: string) => TextMatcher) {
    this.references = references;
    this.patternOf = patternOf;
  }

  /** Throws InvalidSchema. */
  of(schema: unknown): JsonCheck {
    if (!isSchema(schema) || schema === true) return acceptAll;
    if (schema === false) return () => 'must not be present';
    const known = this.cache.get(schema);
    if (known !== undefined) return known;
    const check = this.make(schema);
    this.cache.set(schema, check);
    return check;
  }

  private make(schema: JsonObject): JsonCheck {
    const referred = ['$ref', '$dynamicRef', '$recursiveRef'].flatMap((keyword) => {
      const reference = schema[keyword];
      return typeof reference === 'string' ? this.referenceCheck(reference, schema, keyword !== '$ref') : [];
    });
    if (this.references.draft.isRefAlone && referred.length > 0) return referred[0]!;
    const checks = [
      ...typeChecks(schema),
      ...limitChecks(schema),
      ...this.textChecks(schema),
      ...this.objectChecks(schema),
      ...this.listChecks(schema),
      ...referred,
      ...this.combined(schema),
    ];
    const all = this.scoped(schema, sequence(checks));
    const rest = ['unevaluatedProperties', 'unevaluatedItems'].filter((each) => isSchema(schema[each]));
    return rest.length === 0 ? all : this.withUnevaluated(all, schema, rest);
  }

  /** Schemas can be recursive, so the target's check is built on first use. */
  private referenceCheck(reference: string, from: JsonObject, isDynamic: boolean): JsonCheck {
    const { references } = this;
    const target = references.find(reference, from);
    if (target === undefined) throw new InvalidSchema(`there is no schema ${reference}`);
    if (isDynamic) {
      return (value, run, seen) => {
        const found = references.findDynamic(reference, from, run.scopes) ?? target;
        return this.scoped(found, this.of(found))(value, run, seen);
      };
    }
    let check: JsonCheck | undefined;
    return (value, run, seen) => (check ??= this.scoped(target, this.of(target)))(value, run, seen);
  }

  /** Tracks the dynamic scope, if there are dynamic references. */
  private scoped(schema: JsonSchema, check: JsonCheck): JsonCheck {
    if (!this.references.isDynamic) return check;
    const base = this.references.baseOf(schema);
    return (value, run, seen) => {
      run.scopes.push(base);
      const misfit = check(value, run, seen);
      run.scopes.pop();
      return misfit;
    };
  }

  private textChecks({ pattern }: JsonObject): JsonCheck[] {
    if (typeof pattern !== 'string') return [];
    const matches = this.patternOf(pattern);
    return [
      (value, run) => (typeof value !== 'string' || run.isMatch(matches, value) ? null : `must match ${pattern}`),
    ];
  }

  private objectChecks(schema: JsonObject): JsonCheck[] {
    const checks: JsonCheck[] = [];
    const { required, propertyNames, dependentRequired, dependentSchemas, dependencies } = schema;
    if (Array.isArray(required)) checks.push(requires(required));
    if (isSchema(propertyNames)) {
      const check = this.of(propertyNames);
      checks.push(forObjects((value, run) => firstViolation(Object.keys(value), (key) => run.within(key, check, key))));
    }
    for (const [key, needed] of [dependentRequired, dependentSchemas, dependencies].flatMap(entriesOf)) {
      const check = Array.isArray(needed) ? requires(needed) : this.of(needed);
      checks.push(forObjects((value, run, seen) => (Object.hasOwn(value, key) ? check(value, run, seen) : null)));
    }
    if (['properties', 'patternProperties', 'additionalProperties'].some((each) => each in schema))
      checks.push(this.members(schema));
    return checks;
  }

  private members(schema: JsonObject): JsonCheck {
    const { properties, patternProperties, additionalProperties } = schema;
    const named = new Map(entriesOf(properties).map(([key, each]) => [key, this.of(each)]));
    const matching = entriesOf(patternProperties).map(([key, each]) => [this.patternOf(key), this.of(each)] as const);
    const others = additionalProperties === undefined ? null : this.of(additionalProperties);
    return forObjects((value, run, seen) =>
      firstViolation(Object.keys(value), (key) => {
        const own = named.get(key);
        let isOther = own === undefined;
        let misfit = own === undefined ? null : run.within(key, own, value[key]);
        for (const [matches, check] of matching) {
          if (misfit !== null || !run.isMatch(matches, key)) continue;
          isOther = false;
          misfit = run.within(key, check, value[key]);
        }
        if (isOther && others !== null) misfit = run.within(key, others, value[key]);
        if (!isOther || others !== null) seen?.keys.add(key);
        return misfit;
      }),
    );
  }

  private listChecks(schema: JsonObject): JsonCheck[] {
    const { items, prefixItems, additionalItems, contains, uniqueItems } = schema;
    const checks: JsonCheck[] = [];
    const isTuple = Array.isArray(items);
    const places = (isTuple ? items : Array.isArray(prefixItems) ? prefixItems : []).map((each) => this.of(each));
    const rest = isTuple ? additionalItems : items;
    if (places.length > 0 || isSchema(rest)) {
      const others = isSchema(rest) ? this.of(rest) : null;
      checks.push(
        forArrays((value, run, seen) => {
          const count = others === null ? Math.min(places.length, value.length) : value.length;
          for (let index = 0; index < count; index++) {
            const misfit = run.within(index, places[index] ?? others!, value[index]);
            if (misfit !== null) return misfit;
            seen?.keys.add(index);
          }
          return null;
        }),
      );
    }
    if (isSchema(contains)) checks.push(this.containsCheck(contains, schema));
    if (uniqueItems === true)
      checks.push(
        forArrays((value) =>
          new Set(value.map(fingerprintOf)).size < value.length ? 'must have no duplicate items' : null,
        ),
      );
    return checks;
  }

  private containsCheck(
    contains: JsonSchema,
    { minContains = 1, maxContains = Number.POSITIVE_INFINITY }: JsonObject,
  ): JsonCheck {
    const check = this.of(contains);
    return forArrays((value, run, seen) => {
      let count = 0;
      for (const [index, each] of value.entries()) {
        if (!run.accepts(check, each, null)) continue;
        count++;
        seen?.keys.add(index);
      }
      if (count < Number(minContains)) return `must contain at least ${minContains} matching items`;
      return count > Number(maxContains) ? `must contain at most ${maxContains} matching items` : null;
    });
  }

  /** The in-place applicators, such as `allOf` and `not`. */
  private combined(schema: JsonObject): JsonCheck[] {
    const { allOf, anyOf, oneOf, not } = schema;
    const checks: JsonCheck[] = [];
    if (Array.isArray(allOf)) checks.push(sequence(allOf.map((each) => this.of(each))));
    for (const [branches, isOne] of [
      [anyOf, false],
      [oneOf, true],
    ] as const) {
      if (!Array.isArray(branches)) continue;
      const each = branches.map((branch) => this.of(branch));
      checks.push((value, run, seen) => {
        let count = 0;
        for (const branch of each) {
          const own = seen && new EvaluatedKeys();
          if (!run.accepts(branch, value, own)) continue;
          if (own !== null) seen!.add(own);
          // When evaluated keys are tracked, all branches must run.
          if (++count > 1 || (!isOne && seen === null)) break;
        }
        if (count === 0) return `must match ${isOne ? 'one' : 'any'} of ${each.length} schemas`;
        return isOne && count > 1 ? 'must match only one of the schemas in oneOf' : null;
      });
    }
    if (isSchema(not)) {
      const check = this.of(not);
      checks.push((value, run) => (run.accepts(check, value, null) ? 'must not match the schema in "not"' : null));
    }
    if (isSchema(schema.if)) checks.push(this.condition(schema));
    return checks;
  }

  private condition(schema: JsonObject): JsonCheck {
    const [condition, then, otherwise] = [schema.if, schema.then, schema.else].map((each) => this.of(each));
    return (value, run, seen) => {
      const own = seen && new EvaluatedKeys();
      if (!run.accepts(condition!, value, own)) return otherwise!(value, run, seen);
      if (own !== null) seen!.add(own);
      return then!(value, run, seen);
    };
  }

  /** Adds the `unevaluatedProperties` and `unevaluatedItems` checks. */
  private withUnevaluated(all: JsonCheck, schema: JsonObject, keywords: readonly string[]): JsonCheck {
    const rests = keywords.map((each) => [each === 'unevaluatedItems', this.of(schema[each])] as const);
    return (value, run, outer) => {
      const seen = new EvaluatedKeys();
      const misfit = all(value, run, seen);
      if (misfit !== null) return misfit;
      for (const [isOfItems, check] of rests) {
        if (!(isOfItems ? Array.isArray(value) : isObject(value))) continue;
        const left = Object.entries(value as object).filter(([key]) => !seen.keys.has(isOfItems ? Number(key) : key));
        const found = firstViolation(left, ([key, each]) => run.within(key, check, each));
        if (found !== null) return found;
        for (const [key] of left) seen.keys.add(isOfItems ? Number(key) : key);
      }
      outer?.add(seen);
      return null;
    };
  }
}

function sequence(checks: readonly JsonCheck[]): JsonCheck {
  if (checks.length === 1) return checks[0]!;
  return (value, run, seen) => {
    for (const check of checks) {
      const misfit = check(value, run, seen);
      if (misfit !== null) return misfit;
    }
    return null;
  };
}

function typeChecks({ type, enum: values, ...schema }: JsonObject): JsonCheck[] {
  const checks: JsonCheck[] = [];
  if (type !== undefined) {
    const types = new Set([type].flat().map(String));
    const misfit = `must be ${[...types].join(' or ')}`;
    checks.push((value) => {
      const own = typeOf(value);
      return types.has(own) || (own === 'number' && types.has('integer') && isInteger(value as JsonNumber))
        ? null
        : misfit;
    });
  }
  if (Array.isArray(values)) checks.push(oneOf(values, 'must be one of the values in enum'));
  if ('const' in schema) checks.push(oneOf([schema.const], 'must be the value in const'));
  return checks;
}

function typeOf(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  return isNumber(value) ? 'number' : typeof value;
}

function oneOf(values: readonly unknown[], misfit: string): JsonCheck {
  const texts = new Set(values.map(fingerprintOf));
  return (value) => (texts.has(fingerprintOf(value)) ? null : misfit);
}

function requires(names: readonly unknown[]): JsonCheck {
  return forObjects((value) =>
    firstViolation(names, (name) => (Object.hasOwn(value, String(name)) ? null : `must have the property ${name}`)),
  );
}

function forObjects(check: (value: JsonObject, ...rest: Rest) => string | null): JsonCheck {
  return (value, ...rest) => (isObject(value) ? check(value, ...rest) : null);
}

function forArrays(check: (value: readonly unknown[], ...rest: Rest) => string | null): JsonCheck {
  return (value, ...rest) => (Array.isArray(value) ? check(value, ...rest) : null);
}

type Rest = [run: Parameters<JsonCheck>[1], seen: EvaluatedKeys | null];

function firstViolation<Item>(items: readonly Item[], misfitOf: (item: Item) => string | null): string | null {
  for (const item of items) {
    const misfit = misfitOf(item);
    if (misfit !== null) return misfit;
  }
  return null;
}
