import { configOperation, configResourceType } from '../../metadata/config/codes.ts';
import { listenerKeys } from '../../metadata/config/dynamic-listeners.ts';
import { keyOfResource, type NamedResource, repeatedResources } from '../../metadata/config/repeated-resources.ts';
import { resolveBroker } from '../../metadata/config/resolve.ts';
import { trim } from '../../metadata/config/types.ts';
import { applyConfigOperation, validateBrokerConfigChange } from '../../metadata/config/validate.ts';
import { encodeResponse, isTooLong } from '../../protocol/encode-response.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { Reader } from '../../protocol/reader.ts';
import type { MessageCodec } from '../../protocol/types.ts';
import { Writer } from '../../protocol/writer.ts';
import type { Access } from '../../security/access.ts';
import { clusterName } from '../../security/acl-codes.ts';
import { alterErrorMessage, configError } from '../../security/checks/cluster.ts';
import { forwarded } from '../api.ts';
import { alterLoggers } from '../broker-loggers.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * AlterConfigs, versions 0 to 2, and IncrementalAlterConfigs, 0 and 1. The controller decides, but the broker validates
 * the request's structure and whatever only it can check, as Apache Kafka's controllers expect. Per-broker configs are
 * changed through that broker, and cluster-wide configs through any broker, because only a broker knows its other
 * settings. A broker rejects values that it could not run with, and changes meant for another broker. Every node,
 * including a controller, changes its own loggers.
 */
interface Resource extends NamedResource {
  readonly configs: readonly Change[];
}

interface Change {
  readonly name: string;
  readonly value: string | null;
  /** For IncrementalAlterConfigs. */
  readonly configOperation?: number;
}

interface AlterRequest {
  readonly resources: readonly Resource[];
  readonly validateOnly: boolean;
}

interface Result extends NamedResource {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export const handleAlterConfigs = forwarded<BrokerServices>((request, onResponse, { services }) => {
  const isIncremental = request.api.name === 'IncrementalAlterConfigs';
  alter(request, {
    decide: async (resource, isRepeated, validateOnly) =>
      validationError(resource, isRepeated, isIncremental) ??
      authorizationError(resource, request.access) ??
      (isIncremental ? decideLoggers(resource, request, services, validateOnly) : null) ??
      (await decideLocally(resource, services, isIncremental)),
    forward: (body) => new Promise((resolve) => services.forward(request, resolve, body)),
  }).then(onResponse, (error: unknown) => {
    if (isTooLong(error)) request.exchange.abort(`the response cannot be encoded: ${error.message}`);
    else services.fail(request, error);
  });
});

type LoggerServices = Pick<BrokerServices, 'nodeId' | 'logLevels' | 'events'>;

interface Deciders {
  /** Null if the active controller decides. */
  decide(resource: Resource, isRepeated: boolean, validateOnly: boolean): Promise<Result | null>;
  /** Passes the request to the controller, with another body if one is given. */
  forward(body?: Uint8Array): Promise<Uint8Array | null>;
}

/**
 * IncrementalAlterConfigs on a controller's listener. The controller need not be active to change its loggers. As in
 * Apache Kafka, that needs ClusterAction here, and AlterConfigs on a broker.
 */
export function alterOnController(
  request: Request,
  services: LoggerServices,
  forward: Deciders['forward'],
): Promise<Uint8Array | null> {
  const decide: Deciders['decide'] = async (resource, _isRepeated, validateOnly) => {
    if (resource.resourceType !== configResourceType.brokerLogger) return null;
    if (request.access.allows('ClusterAction', 'Cluster', clusterName))
      return decideLoggers(resource, request, services, validateOnly);
    const code = errorCode.CLUSTER_AUTHORIZATION_FAILED;
    return resultFor(resource, code, errorMessage(code));
  };
  return alter(request, { decide, forward });
}

/** The body of the response; null: the request cannot be read. */
async function alter(request: Request, { decide, forward }: Deciders): Promise<Uint8Array | null> {
  const { api, version, exchange, bodyStart } = request;
  const [requests, responses] = await Promise.all([api.loadRequest(), api.loadResponse()]);
  const asked = decoded<AlterRequest>(requests, exchange.bytes.subarray(bodyStart, exchange.end), version);
  if (asked === null) return null;
  const own = new Map<Resource, Result>();
  const repeated = repeatedResources(asked.resources);
  for (const resource of asked.resources) {
    const result = await decide(resource, repeated.has(resource), asked.validateOnly);
    if (result !== null) own.set(resource, result);
  }
  if (own.size === 0) return forward();
  const resources = asked.resources.filter((resource) => !own.has(resource));
  let results: readonly Result[] = [];
  if (resources.length > 0) {
    const result = await forward(encoded(requests, { ...asked, resources }, version));
    const response = result === null ? null : decoded<{ responses: readonly Result[] }>(responses, result, version);
    if (response === null) return null;
    results = response.responses;
  }
  return encoded(responses, { responses: inOrder(asked.resources, own, results) }, version);
}

function resultFor({ resourceType, resourceName }: Resource, code: number, message: string | null): Result {
  return { errorCode: code, errorMessage: message, resourceType, resourceName };
}

/** Rejects malformed resources, which no controller could process. */
function validationError(resource: Resource, isRepeated: boolean, isIncremental: boolean): Result | null {
  const { configs } = resource;
  const refuse = (message: string): Result => resultFor(resource, errorCode.INVALID_REQUEST, message);
  if (isRepeated) return refuse('Each resource must appear at most once.');
  if (new Set(configs.map(({ name }) => name)).size !== configs.length) {
    return refuse('Error due to duplicate config keys');
  }
  const withoutValue = configs.filter(
    ({ value, configOperation: operation }) =>
      value === null && !(isIncremental && operation === configOperation.delete),
  );
  if (withoutValue.length === 0) return null;
  return refuse(`Null value not supported for : ${withoutValue.map(({ name }) => name).join(', ')}`);
}

/** Runs before anything about the resource is looked up. */
function authorizationError(resource: Resource, access: Access): Result | null {
  const code = configError(access, 'AlterConfigs', resource);
  return code === 0 ? null : resultFor(resource, code, alterErrorMessage(code));
}

/** Puts the results in the order of the request, because the controller may return them in another order. */
function inOrder(
  resources: readonly Resource[],
  own: ReadonlyMap<Resource, Result>,
  results: readonly Result[],
): Result[] {
  const left = Map.groupBy(results, keyOfResource);
  return resources
    .map((resource) => own.get(resource) ?? left.get(keyOfResource(resource))?.pop())
    .filter((result) => result !== undefined);
}

/** Null if the controller decides. */
async function decideLocally(
  resource: Resource,
  services: BrokerServices,
  isIncremental: boolean,
): Promise<Result | null> {
  const { resourceType, resourceName, configs } = resource;
  if (resourceType === configResourceType.group) {
    const problem = deadLetterNameProblem(configs, services);
    return problem === null ? null : resultFor(resource, errorCode.INVALID_CONFIG, problem);
  }
  if (resourceType !== configResourceType.broker) return null;
  const isOfAll = resourceName === '';
  const problem =
    (isOfAll ? null : nodeProblem(resourceName, services.nodeId, false)) ??
    (await localConfigProblem(configs, services, isIncremental, isOfAll));
  return problem === null ? null : resultFor(resource, errorCode.INVALID_REQUEST, problem);
}

/** Null for other resources. */
function decideLoggers(
  resource: Resource,
  { identity }: Request,
  { nodeId, logLevels, events }: LoggerServices,
  validateOnly: boolean,
): Result | null {
  if (resource.resourceType !== configResourceType.brokerLogger) return null;
  const problem = nodeProblem(resource.resourceName, nodeId, true);
  if (problem !== null) return resultFor(resource, errorCode.INVALID_REQUEST, problem);
  const outcome = alterLoggers(logLevels, resource.configs, validateOnly);
  if (outcome.errorCode === 0 && !validateOnly) {
    const loggers = Object.fromEntries(resource.configs.map(({ name, value }) => [name, value]));
    events?.changed(identity, [['log levels were changed', () => ({ loggers })]]);
  }
  return resultFor(resource, outcome.errorCode, outcome.errorMessage);
}

/**
 * A dead-letter topic's name must start with a prefix from the broker config. Otherwise no dead letter would be
 * written, and the queue would stall.
 */
function deadLetterNameProblem(configs: readonly Change[], { config }: BrokerServices): string | null {
  const key = 'errors.deadletterqueue.topic.name';
  const change = configs.find(({ name }) => name === key);
  const topic = change?.configOperation === configOperation.delete ? '' : trim(change?.value ?? '');
  // The controller rejects internal topics with Apache Kafka's error message.
  if (topic === '' || topic.startsWith('__')) return null;
  const prefix = config().values.text(`${key}.prefix`);
  return topic.startsWith(prefix) ? null : `${key} must begin with ${prefix} (${key}.prefix), but is ${topic}.`;
}

/**
 * Returns an error if the operation is unknown, or if this broker could not run with the new per-broker or cluster-wide
 * configs. The controller rejects operations that a key does not allow.
 */
async function localConfigProblem(
  configs: readonly Change[],
  { config, checkStores }: BrokerServices,
  isIncremental: boolean,
  isOfAll: boolean,
): Promise<string | null> {
  const state = config();
  const before = isOfAll ? state.dynamic.clusterWide : state.dynamic.ofBroker;
  const wanted = new Map(isIncremental ? before : []);
  for (const { name, value, configOperation: operation = configOperation.set } of configs) {
    const applied = applyConfigOperation(configResourceType.broker, name, wanted.get(name), operation, value);
    if ('problem' in applied) return applied.problem.code === 'INVALID_REQUEST' ? applied.problem.message : null;
    if (applied.value === null) wanted.delete(name);
    else wanted.set(name, applied.value);
  }
  const problem = validateBrokerConfigChange(state, wanted, !isOfAll);
  const keys = [...configs.map(({ name }) => name), ...(isIncremental ? [] : before.keys())];
  if (problem !== null || isOfAll || checkStores === undefined || !keys.some(needsStores)) return problem;
  return checkStores(resolveBroker(state.fixed, { ...state.dynamic, ofBroker: wanted }), keys);
}

function needsStores(key: string): boolean {
  return key.includes('.ssl.') || listenerKeys.includes(key);
}

function nodeProblem(name: string, nodeId: number, isLogger: boolean): string | null {
  const isInt32 = /^[+-]?[0-9]{1,10}$/.test(name) && (Number(name) | 0) === Number(name);
  if (!isInt32) return `Node id must be an integer, but it is: ${name}`;
  if (Number(name) === nodeId) return null;
  return isLogger
    ? `Unexpected node id. Expected ${nodeId}, but received ${Number(name)}`
    : `Unexpected broker id, expected ${nodeId}, but received ${name}`;
}

function decoded<T>(codec: MessageCodec, bytes: Uint8Array, version: number): T | null {
  return nullIfMalformed(() => codec.decode(new Reader(bytes), version) as T);
}

function encoded(codec: MessageCodec, message: object, version: number): Uint8Array {
  const writer = new Writer();
  encodeResponse(codec, writer, message, version);
  return writer.toBytes();
}
