import { InvalidSchema, StepBudget } from '../schema-format.ts';
import { compareArrays } from './arrays.ts';
import { Validation } from './check-run.ts';
import { fingerprintOf } from './fingerprint.ts';
import { narrowerLimits } from './limits.ts';
import { compareObjects } from './objects.ts';
import { canPair } from './pairing.ts';
import type { TextMatcher } from './patterns.ts';
import type { CombinedPart, Shape } from './shape.ts';
import type { Reasons, ShapeComparer } from './shape-comparer.ts';

/** More reasons would not help to correct a schema, and there may be very many. */
const maxReasons = 20;
const stepsOfPair = 4;
/** The cost of validating one enum value against another schema. */
const stepsOfValue = 5;
const stepsOfPattern = 500;

/** Changes that the LENIENT policy also allows. They are safe if no object has undeclared properties. */
const lenient: ReadonlySet<string> = new Set([
  'ADDITIONAL_PROPERTIES_NARROWED',
  'ADDITIONAL_PROPERTIES_REMOVED',
  'UNEVALUATED_PROPERTIES_NARROWED',
  'UNEVALUATED_PROPERTIES_REMOVED',
  'REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL',
  'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL',
  'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL',
  'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
  'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
]);

/**
 * The reasons why a new schema is incompatible with an older one, by the rules of Confluent's registry.
 * docs/features/schema-registry.md lists the few deviations. Throws TooManySteps.
 */
export function jsonIncompatibilities(
  reader: Shape,
  writer: Shape,
  steps = new StepBudget(),
  isLenient = false,
): Reasons {
  for (let refuted = new Pairs<Reasons>(); ; ) {
    const comparison = new Comparison(steps, isLenient, refuted);
    const reasons = comparison.compare(reader, writer, '#');
    const { size } = refuted;
    refuted = comparison.refuted();
    if (reasons.length > 0 || !comparison.hasAssumed || refuted.size === size) return reasons;
  }
}

class Pairs<Value> {
  size = 0;
  private readonly values = new Map<Shape, Map<Shape, Value>>();

  get(reader: Shape, writer: Shape): Value | undefined {
    return this.values.get(reader)?.get(writer);
  }

  set(reader: Shape, writer: Shape, value: Value): void {
    const own = this.values.get(reader) ?? new Map<Shape, Value>();
    this.values.set(reader, own);
    if (!own.has(writer)) this.size++;
    own.set(writer, value);
  }

  *[Symbol.iterator](): Iterator<readonly [reader: Shape, writer: Shape, value: Value]> {
    for (const [reader, own] of this.values) for (const [writer, value] of own) yield [reader, writer, value];
  }
}

/**
 * Schemas can be recursive, so a pair is assumed compatible while it is being compared. If that proves wrong, the
 * comparison is rerun with the refuted pairs.
 */
class Comparison implements ShapeComparer {
  hasAssumed = false;
  private readonly steps: StepBudget;
  private readonly isLenient: boolean;
  private readonly refutedBefore: Pairs<Reasons>;
  private readonly known = new Pairs<Reasons | 'being compared'>();

  constructor(steps: StepBudget, isLenient: boolean, refutedBefore: Pairs<Reasons>) {
    this.steps = steps;
    this.isLenient = isLenient;
    this.refutedBefore = refutedBefore;
  }

  refuted(): Pairs<Reasons> {
    const refuted = new Pairs<Reasons>();
    for (const [reader, writer, reasons] of this.refutedBefore) refuted.set(reader, writer, reasons);
    for (const [reader, writer, reasons] of this.known)
      if (reasons !== 'being compared' && reasons.length > 0) refuted.set(reader, writer, reasons);
    return refuted;
  }

  compare(reader: Shape, writer: Shape, path: string): Reasons {
    const [now, then] = [dereference(reader), dereference(writer)];
    const known = this.known.get(now, then);
    if (known === 'being compared') {
      const refuted = this.refutedBefore.get(now, then);
      this.hasAssumed ||= refuted === undefined;
      return refuted ?? [];
    }
    if (known !== undefined) return known;
    this.steps.take(stepsOfPair);
    this.known.set(now, then, 'being compared');
    const reasons = this.kinds(now, then, path).slice(0, maxReasons);
    this.known.set(now, then, reasons);
    return reasons;
  }

  wrong(errorType: string, path: string, reason: string): Reasons {
    if (this.isLenient && lenient.has(errorType)) return [];
    return [{ errorType, description: `${path} in the new schema ${reason}` }];
  }

  isMatch(pattern: TextMatcher, name: string): boolean {
    this.steps.take(stepsOfPattern);
    return pattern(name);
  }

  private kinds(reader: Shape, writer: Shape, path: string): Reasons {
    if (reader.kind === 'any' || writer.kind === 'none') return [];
    if (reader.kind === 'missing' || writer.kind === 'missing') return [];
    if (this.isInBranch(reader, writer, path)) return [];
    const reasons = this.sameKind(reader, writer, path);
    const isListing = reader.kind !== 'listed' && reasons.length > 0 && this.acceptsEnumValues(reader, writer);
    return isListing ? [] : reasons;
  }

  /** It suffices if one new alternative accepts the old schema, or the new schema accepts one old `allOf` member. */
  private isInBranch(reader: Shape, writer: Shape, path: string): boolean {
    if (reader.kind === 'combined' && writer.kind !== 'combined') {
      const isChoice = reader.by !== 'all' || reader.isSingle;
      return isChoice && reader.members.some((member) => this.compare(member, writer, path).length === 0);
    }
    if (reader.kind === 'combined' || writer.kind !== 'combined') return false;
    const isEach = writer.by === 'all' || writer.isSingle;
    return isEach && writer.members.some((member) => this.compare(reader, member, path).length === 0);
  }

  /** An enum can be replaced by any schema that accepts all its values. */
  private acceptsEnumValues({ source }: Shape, writer: Shape): boolean {
    const values = enumValuesOf(writer);
    if (values === undefined) return false;
    this.steps.take(values.length * stepsOfValue);
    try {
      const check = source.checks.of(source.schema);
      return values.every((value) => check(value, this.newValidation(), null) === null);
    } catch (error) {
      // The schema references one that is not in the registry.
      if (error instanceof InvalidSchema) return false;
      throw error;
    }
  }

  private newValidation(): Validation {
    return new Validation((pattern, text) => this.isMatch(pattern, text));
  }

  private sameKind(reader: Shape, writer: Shape, path: string): Reasons {
    if (reader.kind === 'string' && writer.kind === 'string') return this.limits('string', reader, writer, path);
    if (reader.kind === 'number' && writer.kind === 'number') {
      const isNarrower = reader.isWhole && !writer.isWhole;
      const narrowed = isNarrower ? this.wrong('TYPE_NARROWED', path, 'accepts only whole numbers') : [];
      return [...this.limits('number', reader, writer, path), ...narrowed];
    }
    if (reader.kind === 'object' && writer.kind === 'object')
      return [...compareObjects(this, reader, writer, path), ...this.limits('object', reader, writer, path)];
    if (reader.kind === 'array' && writer.kind === 'array')
      return [...compareArrays(this, reader, writer, path), ...this.limits('array', reader, writer, path)];
    if (reader.kind === 'combined' && writer.kind === 'combined') return this.combined(reader, writer, path);
    if (reader.kind === 'listed' && writer.kind === 'listed')
      return this.compareEnums(reader.values, writer.values, path);
    if (reader.kind === 'not' && writer.kind === 'not') {
      const isWider = this.compare(writer.excluded, reader.excluded, `${path}/not`).length === 0;
      return isWider ? [] : this.wrong('NOT_TYPE_EXTENDED', `${path}/not`, 'excludes more than the old schema');
    }
    const isSame =
      reader.kind === 'elsewhere' && writer.kind === 'elsewhere'
        ? reader.address === writer.address
        : reader.kind === writer.kind || (reader.isBytes && writer.isBytes);
    return isSame ? [] : this.wrong('TYPE_CHANGED', path, 'has a different type than in the old schema');
  }

  private compareEnums(now: readonly unknown[], then: readonly unknown[], path: string): Reasons {
    this.steps.take(now.length + then.length);
    const accepted = new Set(now.map(fingerprintOf));
    if (then.every((value) => accepted.has(fingerprintOf(value)))) return [];
    const before = new Set(then.map(fingerprintOf));
    const errorType = accepted.isSubsetOf(before) ? 'ENUM_ARRAY_NARROWED' : 'ENUM_ARRAY_CHANGED';
    return this.wrong(errorType, `${path}/enum`, 'lacks values of the old schema');
  }

  private limits(type: Limited['kind'], reader: Limited, writer: Limited, path: string): Reasons {
    return narrowerLimits(type, reader.limits, writer.limits).flatMap(({ keyword, errorType, reason }) =>
      this.wrong(errorType, `${path}/${keyword}`, reason),
    );
  }

  /** Each old alternative needs a distinct match in the new schema. For `allOf`, the direction is reversed. */
  private combined(reader: CombinedPart, writer: CombinedPart, path: string): Reasons {
    const [now, then] = [reader.members, writer.members];
    const isComparable =
      reader.by === writer.by ||
      reader.by === 'any' ||
      (writer.isSingle && (reader.isSingle || reader.by === 'one')) ||
      (reader.isSingle && writer.by === 'all');
    if (!isComparable) return this.wrong('COMBINED_TYPE_CHANGED', path, 'combines its subschemas differently');
    if (now.length > then.length && reader.by === 'all')
      return this.wrong('PRODUCT_TYPE_EXTENDED', path, 'has more conditions than the old schema');
    if (now.length < then.length && writer.by !== 'all')
      return this.wrong('SUM_TYPE_NARROWED', path, 'has fewer alternatives than the old schema');
    const fits = (member: Shape, old: Shape): boolean => this.compare(member, old, path).length === 0;
    const isPaired =
      then.length <= now.length
        ? canPair(then, now, (old, member) => fits(member, old), keyOf)
        : canPair(now, then, fits, keyOf);
    if (isPaired) return [];
    return this.wrong('COMBINED_TYPE_SUBSCHEMAS_CHANGED', path, 'has alternatives or conditions that were changed');
  }
}

type Limited = Extract<Shape, { limits: object }>;

/** Identifies a shape by its kind and source schema. */
function keyOf({ kind, source }: Shape): string {
  return `${kind} ${fingerprintOf(source.schema)}`;
}

/** A superset of the accepted values, if the schema enumerates them. */
function enumValuesOf(shape: Shape): readonly unknown[] | undefined {
  if (shape.kind === 'listed') return shape.values;
  if (shape.kind !== 'combined' || shape.by !== 'all') return undefined;
  return shape.members.map(enumValuesOf).find((values) => values !== undefined);
}

/** Follows a chain of references. A cycle imposes no constraint. */
function dereference(shape: Shape): Shape {
  const seen = new Set<Shape>();
  let end = shape;
  while (end.kind === 'reference' && !seen.has(end)) {
    seen.add(end);
    end = end.target.shape!;
  }
  return end;
}
