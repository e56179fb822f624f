/** Reads the workload files of the OpenMessaging benchmark. */

import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import * as v from 'valibot';
import { parseDocument } from 'yaml';
import * as json from '#engine/base/json-shapes.ts';
import { CommandError } from '#features/common/command-error.ts';
import { limits } from '../limits.ts';
import type { Payload, Workload } from '../load/workload.ts';
import { readBytes, readText } from '../results/read-report.ts';

const maxFileBytes = 64 * 1024;

/** The stock workloads use this rate or higher to mean unlimited. */
const unlimitedRate = 10_000_000;

const upTo = (max: number) =>
  v.pipe(
    v.number(),
    v.check((value) => value >= 0 && value <= max, `must be from 0 to ${max}`),
  );
const share = upTo(1);
const minutes = upTo(10_080);

const shapes = {
  name: v.optional(v.string()),
  topics: json.whole(1, limits.partitions),
  partitionsPerTopic: json.whole(1, limits.partitions),
  keyDistributor: v.optional(json.oneOf('NO_KEY', 'KEY_ROUND_ROBIN', 'RANDOM_NANO')),
  messageSize: json.whole(1, limits.recordBytes),
  payloadFile: v.optional(v.string()),
  useRandomizedPayloads: v.optional(v.boolean()),
  randomBytesRatio: v.optional(share),
  // Ignored: the records of a batch always have distinct values.
  randomizedPayloadPoolSize: v.optional(json.whole(0)),
  subscriptionsPerTopic: json.whole(1, limits.subscriptions),
  producersPerTopic: json.whole(1, limits.clients),
  consumerPerSubscription: json.whole(1, limits.clients),
  producerRate: json.whole(0, limits.rate),
  consumerBacklogSizeGB: v.optional(json.whole(0)),
  // A backlog is always drained completely.
  backlogDrainRatio: v.optional(share),
  testDurationMinutes: minutes,
  warmupDurationMinutes: v.optional(minutes),
};

type Fields = { readonly [Key in keyof typeof shapes]: v.InferOutput<(typeof shapes)[Key]> };

export interface WorkloadFile {
  readonly name: string;
  readonly workload: Partial<Workload>;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  /** The number of bytes produced before the consumers start. */
  readonly backlogBytes: number;
}

/** With `hasPayload`, the file's own payload is not needed. Throws CommandError. */
export function readWorkloadFile(path: string, hasPayload: boolean): WorkloadFile {
  const fields = parseWorkload(readText(path, maxFileBytes), path);
  const { topics } = fields;
  return {
    name: fields.name ?? basename(path),
    workload: {
      topics,
      partitions: fields.partitionsPerTopic,
      recordBytes: fields.messageSize,
      isKeyed: (fields.keyDistributor ?? 'NO_KEY') !== 'NO_KEY',
      producers: topics * fields.producersPerTopic,
      consumers: topics * fields.consumerPerSubscription,
      subscriptions: fields.subscriptionsPerTopic,
      rate: fields.producerRate === 0 || fields.producerRate >= unlimitedRate ? null : fields.producerRate,
      ...(hasPayload ? {} : { payload: payloadOf(fields, path) }),
    },
    seconds: 60 * fields.testDurationMinutes,
    warmUpSeconds: 60 * (fields.warmupDurationMinutes ?? 1),
    backlogBytes: 2 ** 30 * (fields.consumerBacklogSizeGB ?? 0),
  };
}

/** Throws CommandError. */
export function parseWorkload(text: string, path: string): Fields {
  const refuse = (fault: string) => new CommandError(`${path} is not a workload that can be run: ${fault}`);
  const document = parseDocument(text, { logLevel: 'silent' });
  if (document.errors.length > 0) throw refuse(document.errors[0].message.split('\n')[0]);
  try {
    const value: unknown = document.toJS();
    const fields = json.readShape(json.fields<Fields>(shapes), value);
    const unknown = Object.keys(value as object).find((key) => !Object.hasOwn(shapes, key));
    if (unknown !== undefined) throw refuse(`the setting ${unknown} is not supported`);
    return fields;
  } catch (error) {
    if (error instanceof json.ShapeError) throw refuse(`${error.path.slice(1) || 'it'} ${error.message}`);
    // The YAML library throws this for aliases that are undefined or expand too far.
    throw error instanceof ReferenceError ? refuse(error.message) : error;
  }
}

function payloadOf(fields: Fields, path: string): Payload {
  const { payloadFile, messageSize } = fields;
  if (fields.useRandomizedPayloads === true) return { randomShare: fields.randomBytesRatio ?? 0 };
  if (payloadFile === undefined) return { randomShare: null };
  // OpenMessaging resolves the payload path against its root directory, the parent of workloads/.
  const found = ['.', dirname(path), `${dirname(path)}/..`].map((each) => resolve(each, payloadFile)).find(existsSync);
  if (found === undefined) {
    throw new CommandError(`${path}: its payloadFile ${payloadFile} does not exist. Use --payload to replace it.`);
  }
  const bytes = readBytes(found, limits.recordBytes);
  if (bytes.length === messageSize) return { randomShare: null, bytes };
  throw new CommandError(`${path}: messageSize is ${messageSize}, but ${found} has ${bytes.length} bytes`);
}
