import { configOperation, configResourceType } from '../metadata/config/codes.ts';
import { chosenMinIsrText, minIsrKey, storedMinIsr } from '../metadata/config/min-insync-replicas.ts';
import { hasCordonedDirectories } from '../metadata/record-versions.ts';
import { topicNameProblem } from '../metadata/topic-names.ts';
import { errorCode } from '../protocol/errors.ts';
import { metadataVersionFeature } from '../protocol/features.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { type ApiError, apiError, isError } from './api-error.ts';
import { brokerLayers, type DecisionContext } from './decision.ts';
import { delayChangeProblem } from './delayed-topics.ts';
import { controllerLimits } from './limits.ts';
import { adoptionRecords, mirrorChangeProblem } from './mirrors.ts';
import { clearElrRecord, configRecord } from './records.ts';
import { configChangeProblem } from './remote-metadata-guard.ts';

export interface ConfigChange {
  readonly name: string;
  readonly operation: number;
  readonly value: string | null;
}

export interface ConfigResourceId {
  readonly type: number;
  readonly name: string;
}

const elrFeature = 'eligible.leader.replicas.version';
const cordonedLogDirs = 'cordoned.log.dirs';

/**
 * The records that apply `changes` to a resource's configs, or the reason for rejecting them. `creating`: the topic
 * does not exist yet, so it has no configs to start from, and its name is already checked. A request with several
 * errors gets the same one as from Apache Kafka: first an operation that the key does not allow, then the resource's
 * name, then the values, and last a missing topic.
 */
export function changeConfigs(
  context: DecisionContext,
  resource: ConfigResourceId,
  changes: readonly ConfigChange[],
  creating: boolean,
): readonly MetadataRecord[] | ApiError {
  if (!configurable.has(resource.type)) return unknownType(resource);
  const existing = creating ? new Map<string, string>() : context.image.configs(resource.type, resource.name);
  const values = new Map(existing);
  const touched: string[] = [];
  for (const change of changes) {
    const error = applyChange(context, resource.type, change, values);
    if (error !== null) return error;
    touched.push(change.name);
  }
  return recordsFor(context, resource, existing, values, touched, creating);
}

/** Like `changeConfigs`, for AlterConfigs. `wanted` replaces all of the resource's configs. */
export function replaceConfigs(
  context: DecisionContext,
  resource: ConfigResourceId,
  wanted: ReadonlyMap<string, string>,
): readonly MetadataRecord[] | ApiError {
  if (!configurable.has(resource.type)) return unknownType(resource);
  const existing = context.image.configs(resource.type, resource.name);
  const gone = [...existing.keys()].filter((key) => !wanted.has(key));
  return recordsFor(context, resource, existing, wanted, [...wanted.keys(), ...gone], false);
}

function applyChange(
  context: DecisionContext,
  type: number,
  change: ConfigChange,
  values: Map<string, string>,
): ApiError | null {
  const { name, operation, value } = change;
  if (operation < configOperation.set || operation > configOperation.subtract) {
    return apiError(errorCode.UNKNOWN_SERVER_ERROR, null);
  }
  const applied = context.configs.apply(type, name, values.get(name), operation, value);
  if (isError(applied)) return applied;
  if (applied.value === null) values.delete(name);
  else values.set(name, applied.value);
  return null;
}

function recordsFor(
  context: DecisionContext,
  resource: ConfigResourceId,
  existing: ReadonlyMap<string, string>,
  values: ReadonlyMap<string, string>,
  touched: readonly string[],
  creating: boolean,
): readonly MetadataRecord[] | ApiError {
  const records: MetadataRecord[] = [];
  let clearsElr = false;
  const elr = context.image.featureLevel(elrFeature) > 0;
  for (const name of new Set(touched)) {
    const before = existing.get(name) ?? null;
    const wanted = values.get(name) ?? null;
    const isClusterMinIsr = name === minIsrKey && resource.type === configResourceType.broker && resource.name === '';
    const after = isClusterMinIsr ? clusterMinIsrText(before, wanted, elr) : wanted;
    if (elr && name === minIsrKey) {
      const problem = minInsyncProblem(resource, after);
      if (problem !== null) return apiError(errorCode.INVALID_CONFIG, problem);
    }
    const problem = name === cordonedLogDirs ? cordonProblem(context, resource, before, after) : null;
    if (problem !== null) return apiError(errorCode.INVALID_CONFIG, problem);
    const isChanged = resource.type === configResourceType.topic && !creating && before !== after;
    const guarded = isChanged ? configChangeProblem(resource.name, name, after) : null;
    if (guarded !== null) return apiError(errorCode.INVALID_CONFIG, guarded);
    // Broker configs are written even if unchanged, because a referenced file, such as a key store, may have changed.
    if (before === after && resource.type !== configResourceType.broker) continue;
    if (after !== null && after.length > controllerLimits.configValueLength) return tooLong;
    records.push(configRecord(resource.type, resource.name, name, after));
    clearsElr ||= elr && name === minIsrKey && before !== after;
  }
  const layers = brokerLayers(context, resource.type === configResourceType.broker ? resource.name : '');
  const problem =
    (creating ? null : nameProblem(context, resource)) ??
    context.configs.validate(resource.type, resource.name, values, layers, existing) ??
    (creating ? null : missingTopic(context, resource)) ??
    mirrorChangeProblem(context, resource, existing, values, touched) ??
    (creating || resource.type !== configResourceType.topic
      ? null
      : delayChangeProblem(context, resource.name, existing, values));
  if (problem !== null) return problem;
  if (clearsElr) records.push(clearElrRecord(resource.name));
  return creating ? records : [...records, ...adoptionRecords(context, resource, existing, values)];
}

const tooLong = apiError(
  errorCode.INVALID_CONFIG,
  `The configuration value cannot be added because it exceeds the maximum value size of ${controllerLimits.configValueLength} bytes.`,
);

/** With ELR on, the key must stay in the metadata, so deleting a chosen 1 stores the 1 that means that it is unset. */
function clusterMinIsrText(before: string | null, wanted: string | null, elr: boolean): string | null {
  if (wanted !== null) return chosenMinIsrText(wanted);
  return elr && before === storedMinIsr.chosenOne ? storedMinIsr.unset : null;
}

/**
 * With ELR on, the cluster's default decides which replicas may lead, so it must exist, and brokers may not have values
 * of their own (KIP-966).
 */
function minInsyncProblem(resource: ConfigResourceId, after: string | null): string | null {
  if (resource.type !== configResourceType.broker) return null;
  if (resource.name !== '') return 'Broker-level min.insync.replicas cannot be altered while ELR is enabled.';
  return after === null ? 'Cluster-level min.insync.replicas cannot be removed while ELR is enabled.' : null;
}

/**
 * Cordoning requires a recent metadata.version (KIP-1066), but a value that earlier versions of Millrace accepted
 * without it may be kept or removed. Only a broker knows its directories, so a client that connects directly to the
 * controller can only uncordon them.
 */
function cordonProblem(
  { image, isForwarded }: DecisionContext,
  resource: ConfigResourceId,
  before: string | null,
  after: string | null,
): string | null {
  if (resource.type !== configResourceType.broker) return null;
  if (before !== null && (after === null || after === before)) return null;
  if (!hasCordonedDirectories(image.featureLevel(metadataVersionFeature))) {
    return 'The cordoned.log.dirs configuration value cannot be set because it requires metadata.version >= 4.3-IV0';
  }
  if (isForwarded !== false || (after ?? '').trim() === '') return null;
  const isKept = new Set(directoriesIn(after!)).isSubsetOf(new Set(directoriesIn(before ?? '')));
  return isKept
    ? null
    : 'When updating cordoned.log.dirs via controllers,  the new value must be a subset of the current configuration value.';
}

function directoriesIn(text: string): string[] {
  return text.split(',').map((directory) => directory.trim());
}

const configurable: ReadonlySet<number> = new Set([
  configResourceType.topic,
  configResourceType.broker,
  configResourceType.group,
  configResourceType.clientMetrics,
]);

function unknownType({ type }: ConfigResourceId): ApiError {
  return apiError(errorCode.INVALID_REQUEST, `Unknown resource type ${type}`);
}

/** Whether a resource with that name may have configs at all. */
function nameProblem(context: DecisionContext, { type, name }: ConfigResourceId): ApiError | null {
  if (type === configResourceType.broker) return name === '' ? null : brokerProblem(context, name);
  if (name === '') {
    if (type === configResourceType.clientMetrics) {
      return apiError(errorCode.INVALID_REQUEST, "Subscription name can't be empty");
    }
    const kind = type === configResourceType.topic ? 'topic' : 'group';
    return apiError(errorCode.INVALID_REQUEST, `Default ${kind} resources are not allowed.`);
  }
  const problem = type === configResourceType.topic ? topicNameProblem(name) : null;
  return problem === null ? null : apiError(errorCode.INVALID_TOPIC_EXCEPTION, `Topic name is invalid: ${problem}`);
}

function missingTopic({ image }: DecisionContext, { type, name }: ConfigResourceId): ApiError | null {
  if (type !== configResourceType.topic || image.topicByName(name) !== undefined) return null;
  return apiError(errorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${name}' does not exist.`);
}

/**
 * The forwarding broker has already checked that the resource names that broker, so only its existence is checked here.
 */
function brokerProblem({ image, settings }: DecisionContext, name: string): ApiError | null {
  if (!/^[+-]?[0-9]{1,10}$/.test(name)) {
    return apiError(errorCode.INVALID_REQUEST, 'Unable to parse broker name as a base 10 number.');
  }
  const id = Number(name);
  if (id < 0) return apiError(errorCode.INVALID_REQUEST, 'Invalid negative broker ID.');
  const isController = id === settings.nodeId || [...image.controllers()].some(([one]) => one === id);
  if (isController || image.broker(id) !== undefined) return null;
  return apiError(errorCode.BROKER_ID_NOT_REGISTERED, `No node with id ${name} found.`);
}
