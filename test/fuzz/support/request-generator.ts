/** Generates requests from the schemas, with valid values (inferred from field names), boundary values and nonsense. */
import type { Extension, ExtensionField } from '#tools/generate/extension.ts';
import type { Field, Message, Struct } from '#tools/generate/schema.ts';
import { contains } from '#tools/generate/version-range.ts';
import type { Sample, SampleValue } from '../../golden/message-samples.ts';
import { integerRanges } from '../../support/samples/integer-ranges.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import type { BatchGenerator } from './batch-generator.ts';

/** The existing entities that generated requests can refer to. */
export interface KnownResources {
  readonly topics: readonly { readonly name: string; readonly id: string }[];
  readonly configNames: readonly string[];
  readonly clusterId: string;
  /** Current and former group members, newest last. */
  members: readonly KnownMember[];
}

export interface KnownMember {
  readonly groupId: string;
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly generationId: number;
}

/** The percentage of a request's fields that may be invalid. */
export type ExtremePercent = 0 | 5 | 40;

const words = [
  '1',
  '-1',
  '0',
  'compact',
  'delete',
  'gzip',
  'producer',
  'true',
  '',
  'é',
  '..',
  'a b',
  '\u0000',
  '9999999999999',
];
const zeroUuid = 'AAAAAAAAAAAAAAAAAAAAAA';
/** A placeholder that is later replaced by invalid UTF-8. Each such byte decodes to a three-byte character. */
export const toBeBroken = 'A'.repeat(12_000);
const longest = { few: 4, many: 300 } as const;
const groupIds = ['readers', 'g0', 'g1'];
const maxMembers = 12;
/** Members can only join, sync and commit if these values match the rest of their group. */
const protocolName = 'range';
const groupWords: Readonly<Record<string, string>> = { protocoltype: 'consumer', protocolname: protocolName };

/** Adds a member to `members`, and drops the oldest ones. */
export function withMember(members: readonly KnownMember[], member: KnownMember): readonly KnownMember[] {
  return [...members.filter(({ memberId }) => memberId !== member.memberId), member].slice(-maxMembers);
}

/** Replaces the placeholders in an encoded request with invalid UTF-8. Returns null if there are none. */
export function brokenTexts(frame: Uint8Array): Uint8Array | null {
  const broken = Buffer.from(frame);
  let isBroken = false;
  for (let at = broken.indexOf(toBeBroken); at >= 0; at = broken.indexOf(toBeBroken, at + toBeBroken.length)) {
    broken.fill(0xff, at, at + toBeBroken.length);
    isBroken = true;
  }
  return isBroken ? broken : null;
}

export class RequestGenerator {
  readonly #known: KnownResources;
  readonly #batches: BatchGenerator;
  readonly #random: SeededRandom;
  readonly #message: Message;
  readonly #version: number;
  readonly #extremePercent: ExtremePercent;
  /** The member that sends the request, for group APIs. */
  readonly #member: KnownMember;
  #elementsLeft = 600;
  /** Whether one of the strings should become invalid UTF-8. */
  #breaksText = false;
  #apiName = '';

  constructor(
    known: KnownResources,
    batches: BatchGenerator,
    random: SeededRandom,
    message: Message,
    version: number,
    wildness: ExtremePercent,
  ) {
    this.#known = known;
    this.#batches = batches;
    this.#random = random;
    this.#message = message;
    this.#version = version;
    this.#extremePercent = wildness;
    const { members } = known;
    const isNew = members.length === 0 || random.oneIn(4);
    const instanceId = random.oneIn(2) ? `instance-${random.below(2)}` : null;
    const newcomer = { groupId: pick(random, groupIds), memberId: '', instanceId, generationId: -1 };
    this.#member = isNew ? newcomer : pick(random, members);
  }

  /** The request for a private API usually has that API's extension. For `breaksText`, see `brokenTexts`. */
  make(apiName: string, breaksText = false): Sample {
    this.#apiName = apiName;
    this.#breaksText = breaksText;
    return this.#struct(this.#message);
  }

  #struct({ name, fields }: Struct): Sample {
    const sample: Sample = {};
    for (const field of fields) {
      if (contains(field.versions, this.#version)) sample[field.name] = this.#value(field);
    }
    if (!contains(this.#message.flexible, this.#version)) return sample;
    sample.unknownTaggedFields = this.#tags(fields);
    for (const extension of this.#message.extensions.filter(({ owner }) => owner === name)) {
      // Most extensions are absent, because the first one that selects a private API hides the others.
      const isUsual = extension.privateApi === this.#apiName;
      if (this.#random.oneIn(6) !== isUsual) sample[extension.field.name] = this.#extension(extension);
    }
    return sample;
  }

  #extension({ field, json }: Extension): SampleValue {
    if (json === null) return field.type === 'flag' ? true : this.#extensionValue(field);
    const random = this.#random;
    const count = (): number => (this.#picksExtreme() ? 600_000 : random.below(4));
    const topics = Array.from({ length: random.below(longest.few) }, () => this.#text('topic'));
    if (json.type === 'PromotionRequest') {
      return { mirror: this.#text('mirror'), fencesProducers: random.oneIn(2), quietMs: count(), topics };
    }
    if (json.type === 'StrayLogQuery') return random.oneIn(2) ? {} : { page: { after: this.#text('topic') } };
    if (json.type !== 'AlterScrubRequest') throw new Error(`there is no generator for ${json.type}`);
    if (random.oneIn(2)) return { start: { topics: random.oneIn(2) ? null : topics, bytesPerSecond: count() } };
    return {
      acceptLoss: { topic: this.#text('topic'), partition: count(), firstOffset: count(), lastOffset: count() },
    };
  }

  #extensionValue(field: ExtensionField): SampleValue {
    const { name, type, array, nullable, fields } = field;
    if (nullable && this.#random.oneIn(2)) return null;
    if (array) {
      const length = this.#random.below(longest.few);
      return Array.from({ length }, () => this.#extensionValue({ ...field, array: false }));
    }
    if (fields.length > 0) return Object.fromEntries(fields.map((each) => [each.name, this.#extensionValue(each)]));
    if (type !== 'int64Number') return this.#primitive(field);
    const value = Number(this.#integer({ name, type: 'int64' }));
    return Math.max(Number.MIN_SAFE_INTEGER, Math.min(value, Number.MAX_SAFE_INTEGER));
  }

  #picksExtreme(): boolean {
    return this.#random.below(100) < this.#extremePercent;
  }

  #value(field: Field): SampleValue {
    if (field.name === 'groupInstanceId' && !this.#picksExtreme()) return this.#member.instanceId;
    if (contains(field.nullable, this.#version) && this.#random.oneIn(isSeldomSet(field.name) ? 2 : 8)) return null;
    if (!field.array) return this.#one(field);
    const wanted =
      this.#picksExtreme() && this.#random.oneIn(4)
        ? this.#random.below(longest.many)
        : this.#random.below(longest.few);
    const length = Math.min(wanted, this.#elementsLeft);
    this.#elementsLeft -= length;
    const list = Array.from({ length }, () => this.#one(field));
    // Clients sometimes send duplicate elements by mistake.
    if (list.length > 0 && this.#random.oneIn(8)) list.push(list[0]!);
    return list;
  }

  #one(field: Field): SampleValue {
    return field.struct ? this.#struct(this.#message.structs.get(field.type)!) : this.#primitive(field);
  }

  #primitive(field: Pick<Field, 'name' | 'type'>): SampleValue {
    const random = this.#random;
    switch (field.type) {
      case 'bool':
        return random.oneIn(2);
      case 'float64':
        return this.#picksExtreme() ? pick(random, [Number.NaN, Infinity, -0, 5e-324]) : random.below(100) / 4;
      case 'uuid':
        return this.#uuid();
      case 'string':
        return this.#text(field.name.toLowerCase());
      case 'records':
        return this.#batches.make(random).bytes;
      case 'bytes': {
        const bytes = new Uint8Array(random.below(this.#picksExtreme() ? 4000 : 40));
        random.fill(bytes);
        return bytes;
      }
      default:
        return this.#integer(field);
    }
  }

  #uuid(): string {
    const random = this.#random;
    if (random.oneIn(6)) return zeroUuid;
    if (!this.#picksExtreme() && this.#known.topics.length > 0) return pick(random, this.#known.topics).id;
    const bytes = Buffer.alloc(16);
    random.fill(bytes);
    return bytes.toString('base64url');
  }

  #text(name: string): string {
    const random = this.#random;
    const { topics, configNames, clusterId } = this.#known;
    if (this.#breaksText && random.oneIn(3)) {
      this.#breaksText = false;
      return toBeBroken;
    }
    if (this.#picksExtreme()) return this.#extremeText();
    if (/^group|member|protocol|^key$|coordinatorkeys/.test(name)) return this.#groupText(name);
    if (name === 'name' && this.#message.name === 'JoinGroupRequest') return protocolName;
    if (/cluster/.test(name)) return clusterId;
    if (/host/.test(name)) return '127.0.0.1';
    if (/software/.test(name)) return pick(random, ['librdkafka', 'apache-kafka-java', '2.4.0']);
    if (/topic/.test(name) || (name === 'name' && random.oneIn(2))) {
      return random.oneIn(6) ? `made-${random.below(40)}` : pick(random, topics).name;
    }
    if (/name|key/.test(name)) {
      return random.oneIn(4) ? pick(random, topics).name : random.oneIn(8) ? '1' : pick(random, configNames);
    }
    return random.oneIn(4) ? String(random.below(100_000)) : pick(random, words);
  }

  #groupText(name: string): string {
    const random = this.#random;
    if (/member/.test(name)) return this.#member.memberId;
    return groupWords[name] ?? (random.oneIn(8) ? pick(random, groupIds) : this.#member.groupId);
  }

  #extremeText(): string {
    const random = this.#random;
    switch (random.below(5)) {
      case 0:
        return 'x'.repeat(random.oneIn(100) ? 32_767 : 240 + random.below(30));
      case 1:
        return pick(random, words);
      case 2:
        return `../${'../'.repeat(random.below(4))}etc`;
      case 3:
        return '𝄞'.repeat(random.below(50));
      default:
        return Buffer.from(Array.from({ length: random.below(20) }, () => random.below(256))).toString('latin1');
    }
  }

  #integer(field: Pick<Field, 'name' | 'type'>): number | bigint {
    const value = this.#picksExtreme()
      ? this.#extremeInteger(field.type)
      : this.#likelyInteger(field.name.toLowerCase());
    const [min, greatest] = integerRanges[field.type]!;
    // biome-ignore lint/complexity/useMathMinMax: Math.min takes no bigints.
    const within = value < min ? min : value > greatest ? greatest : value;
    return field.type === 'int64' ? within : Number(within);
  }

  #extremeInteger(type: string): bigint {
    const [min, greatest] = integerRanges[type]!;
    const random = this.#random;
    const random48 = BigInt(random.below(2 ** 30)) * BigInt(2 ** 18);
    return pick(random, [min, min + 1n, greatest, greatest - 1n, -1n, 0n, -2n, -3n, random48, -random48, 1n << 31n]);
  }

  #likelyInteger(name: string): bigint {
    const random = this.#random;
    // Some sessions are long enough to survive the periodic health checks.
    if (/sessiontimeout/.test(name)) return BigInt(pick(random, [6000, 1_000_000]));
    if (/generation/.test(name)) return BigInt(random.oneIn(8) ? -1 : this.#member.generationId);
    if (/wait|timeout/.test(name)) return BigInt(random.below(200));
    if (/maxbytes/.test(name)) return 1n << BigInt(8 + random.below(16));
    if (/epoch/.test(name)) return BigInt(pick(random, [-1, -1, 0, 0, 0, 1]));
    if (/timestamp/.test(name)) return BigInt(pick(random, [-5, -4, -3, -2, -1, 0, 1_700_000_000_000]));
    if (/offset/.test(name)) return BigInt(pick(random, [0, 0, 0, -1, 1, 5, 100]));
    if (/replicationfactor/.test(name)) return BigInt(pick(random, [1, -1, 1, 2]));
    if (/broker|replicaid|nodeid|controllerid|leader/.test(name)) return BigInt(pick(random, [-1, -1, 1, 2]));
    if (/resourcetype/.test(name)) return BigInt(pick(random, [2, 2, 4, 4, 8, 16, 32]));
    if (/acks/.test(name)) return BigInt(pick(random, [-1, -1, 1, 0]));
    if (/numpartitions|count/.test(name)) return BigInt(pick(random, [-1, 1, 2, 3, 6]));
    if (/sessionid/.test(name)) return BigInt(pick(random, [0, 0, 0, 1]));
    return BigInt(random.below(4));
  }

  #tags(fields: readonly Field[]): Sample[] {
    if (!this.#random.oneIn(12)) return [];
    const data = new Uint8Array(this.#random.below(30));
    this.#random.fill(data);
    const known = fields.filter(({ tag }) => tag !== null).length;
    return [{ tag: known + this.#random.below(50), data }];
  }
}

/** Fields that most clients leave null, and that change the meaning of a request when set. */
function isSeldomSet(name: string): boolean {
  return /transactionalId/i.test(name);
}
