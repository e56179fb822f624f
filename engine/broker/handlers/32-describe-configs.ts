import type { NodeId } from '../../base/brands.ts';
import { limits, messageLimits } from '../../base/limits.ts';
import type { LogLevels } from '../../base/log-levels.ts';
import type { ReplicaSets } from '../../base/min-isr.ts';
import { defaultReplicaCount } from '../../base/replication-factor.ts';
import { configResourceType } from '../../metadata/config/codes.ts';
import {
  brokerKeys,
  type ConfigKeys,
  clientMetricsKeys,
  groupKeys,
  topicKeys,
} from '../../metadata/config/definitions.ts';
import {
  type DescribedConfig,
  type DescribeOptions,
  describeBroker,
  describeBrokerDefault,
  describeClientMetrics,
  describeGroup,
  describeTopic,
} from '../../metadata/config/describe.ts';
import type { EffectiveBrokerConfig } from '../../metadata/config/resolve.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import { topicNameProblem } from '../../metadata/topic-names.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type {
  DescribeConfigsRequest,
  DescribeConfigsResource,
} from '../../protocol/generated/describe-configs-request.js';
import type {
  DescribeConfigsResourceResult,
  DescribeConfigsResult,
} from '../../protocol/generated/describe-configs-response.js';
import { inParts } from '../../protocol/message-in-parts.ts';
import type { Init } from '../../protocol/types.ts';
import { inHandler, needs } from '../../security/checks/authorization.ts';
import { configError } from '../../security/checks/cluster.ts';
import { describeLoggers } from '../broker-loggers.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';

/**
 * DescribeConfigs, versions 1 to 4: the configs of topics, this broker (by ID; an empty name means the cluster-wide
 * defaults), its loggers, groups and client metrics subscriptions. A request may select keys and include synonyms.
 * Version 3 adds types and documentation. Unknown keys are omitted.
 *
 * If the response would exceed `messageLimits`, the remaining resources get INVALID_REQUEST.
 */
const documentationSince = 3;

/** The sources of configs: shared columns and deltas on a shard, or the committed image on the coordinator. */
export interface ConfigSources {
  readonly nodeId: NodeId;
  readonly logLevels: LogLevels;
  config(): EffectiveBrokerConfig;
  /** Absent on a controller. */
  cluster?(): Pick<ClusterView, 'brokers'>;
  /** Undefined: the topic does not exist. */
  topicOverrides(name: string): ReadonlyMap<string, string> | undefined;
  firstPartition(topic: string): ReplicaSets | undefined;
  /** Configs of a group or a client metrics subscription; empty if it has none. */
  resourceConfig(type: number, name: string): ReadonlyMap<string, string>;
}

/** How many settings are checked for a resource, even if the request asks for only some. */
const settings: Readonly<Record<number, number>> = {
  [configResourceType.topic]: countDescribed(topicKeys),
  [configResourceType.broker]: countDescribed(brokerKeys),
  [configResourceType.group]: countDescribed(groupKeys),
  [configResourceType.clientMetrics]: countDescribed(clientMetricsKeys),
};

function countDescribed(keys: ConfigKeys): number {
  return [...keys.values()].filter(({ internal }) => !internal).length;
}

type Result = Init<DescribeConfigsResult>;

interface Rejection {
  readonly code: number;
  readonly message: string;
}

const tooManyConfigs = invalid(
  'The request asks for more configs than one response can hold. Ask for fewer resources at a time.',
);

export const mayDescribeConfigs = inHandler(
  needs('DescribeConfigs', 'Topic'),
  needs('DescribeConfigs', 'Group'),
  needs('DescribeConfigs', 'Cluster', 'for brokers and client metrics'),
);

export const handleDescribeConfigs: HandlerOf<'DescribeConfigs', ConfigSources> = (
  request,
  context,
  services,
  respond,
) => {
  // A config with its synonyms is as large as several partitions.
  const atOnce = limits.describedAtOnce / 4;
  respond((lists) => ({
    results: lists.of(inParts(describeAll(request, context, services), atOnce, countScannedConfigs)),
  }));
};

/** How many settings were checked for a result. */
function countScannedConfigs({ resourceType, configs }: Result): number {
  return configs === undefined ? 1 : Math.max(configs.length, settings[resourceType ?? -1] ?? 0, 1);
}

function* describeAll(request: DescribeConfigsRequest, context: Request, services: ConfigSources): Generator<Result> {
  let count = 0;
  for (const resource of request.resources) {
    const { resourceType, resourceName } = resource;
    const options = {
      keys: resource.configurationKeys,
      includeSynonyms: request.includeSynonyms,
      includeDocumentation: request.includeDocumentation,
    };
    const described = resourceError(resource, context, count) ?? describe(resource, services, options);
    if ('code' in described) {
      yield { errorCode: described.code, errorMessage: described.message, resourceType, resourceName };
      continue;
    }
    const configs = described.map((config) => entryOf(config, context.version));
    const result = { errorCode: errorCode.NONE, errorMessage: '', resourceType, resourceName, configs };
    count += countScannedConfigs(result);
    yield result;
  }
}

/** Runs before anything is looked up. */
function resourceError(resource: DescribeConfigsResource, { access }: Request, count: number): Rejection | null {
  const code = configError(access, 'DescribeConfigs', resource);
  if (code !== 0) return { code, message: errorMessage(code) };
  return count < messageLimits.describedConfigs ? null : tooManyConfigs;
}

function describe(
  resource: DescribeConfigsResource,
  services: ConfigSources,
  options: DescribeOptions,
): readonly DescribedConfig[] | Rejection {
  const name = resource.resourceName;
  switch (resource.resourceType) {
    case configResourceType.topic:
      return describeTopicNamed(name, services, options);
    case configResourceType.broker: {
      if (name === '') return describeBrokerDefault(services.config(), options);
      return brokerProblem(name, services, ' or empty string,') ?? describeOwnBroker(services, options);
    }
    case configResourceType.brokerLogger:
      return (
        (name === '' ? invalid('Broker id must not be empty') : brokerProblem(name, services, '')) ??
        describeLoggers(services.logLevels, options)
      );
    case configResourceType.group: {
      if (name === '') return invalid('Group name must not be empty');
      const overrides = services.resourceConfig(configResourceType.group, name);
      return describeGroup(services.config(), overrides, options);
    }
    case configResourceType.clientMetrics: {
      if (name === '') return invalid('Client metrics subscription name must not be empty');
      const overrides = services.resourceConfig(configResourceType.clientMetrics, name);
      return describeClientMetrics(overrides, options);
    }
    default:
      return invalid(errorMessage(errorCode.INVALID_REQUEST));
  }
}

/** Tools create and judge topics by `default.replication.factor`, so its default is the number that a topic would get. */
function describeOwnBroker(services: ConfigSources, options: DescribeOptions): readonly DescribedConfig[] {
  const config = services.config();
  const brokers = services.cluster?.().brokers;
  return describeBroker(config, options).map((each) => {
    if (each.name !== 'default.replication.factor' || config.fixed.originals.has(each.name) || !brokers) return each;
    const value = String(defaultReplicaCount(brokers.length));
    return { ...each, value, synonyms: each.synonyms.map((synonym) => ({ ...synonym, value })) };
  });
}

function describeTopicNamed(
  name: string,
  services: ConfigSources,
  options: DescribeOptions,
): readonly DescribedConfig[] | Rejection {
  const overrides = services.topicOverrides(name);
  if (overrides !== undefined)
    return describeTopic(services.config(), overrides, options, services.firstPartition(name));
  const problem = topicNameProblem(name);
  if (problem === null) return { code: errorCode.UNKNOWN_TOPIC_OR_PARTITION, message: '' };
  return { code: errorCode.INVALID_TOPIC_EXCEPTION, message: `Topic name is invalid: ${problem}` };
}

/** A broker describes only itself. Ids are parsed as Java parses integers. */
function brokerProblem(name: string, { nodeId }: ConfigSources, alternative: string): Rejection | null {
  const id = /^[+-]?[0-9]{1,64}$/.test(name) ? Number(name) : Number.NaN;
  if (Number.isNaN(id) || id > 0x7fffffff || id < -0x80000000) {
    return invalid(`Broker id must be an integer, but it is: ${name}`);
  }
  return id === nodeId ? null : invalid(`Unexpected broker id, expected ${nodeId}${alternative} but received ${name}`);
}

function invalid(message: string): Rejection {
  return { code: errorCode.INVALID_REQUEST, message };
}

function entryOf(config: DescribedConfig, version: number): Init<DescribeConfigsResourceResult> {
  const { name, value, source, isSensitive, readOnly, synonyms } = config;
  const entry = { name, value, readOnly, configSource: source, isSensitive, synonyms };
  if (version < documentationSince) return entry;
  return { ...entry, configType: config.configType, documentation: config.documentation };
}
