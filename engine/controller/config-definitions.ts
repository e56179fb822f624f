import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { describeTopic } from '../metadata/config/describe.ts';
import { type EffectiveBrokerConfig, resolveBroker } from '../metadata/config/resolve.ts';
import {
  applyConfigOperation,
  type ConfigProblem,
  validateBrokerConfigChange,
  validateBrokerConfigForm,
  validateClientMetricsConfigs,
  validateGroupConfigs,
  validateTopicConfigs,
} from '../metadata/config/validate.ts';
import { isSystemTopic } from '../metadata/image/states.ts';
import { errorCode } from '../protocol/errors.ts';
import { type ApiError, apiError } from './api-error.ts';
import type { BrokerLayers, ConfigRules, CreatedTopicConfig } from './config-rules.ts';

/** Builds the config rules from the definitions in engine/metadata/config and this node's server.properties. */
export function rulesOfDefinitions(fixed: BrokerConfig): ConfigRules {
  let resolved: { readonly layers: BrokerLayers; readonly state: EffectiveBrokerConfig } | null = null;
  const effective = (layers: BrokerLayers): EffectiveBrokerConfig => {
    // Values are immutable and replaced when they change, so the same maps mean the same state.
    if (resolved === null || resolved.layers.broker !== layers.broker || resolved.layers.cluster !== layers.cluster) {
      const dynamic = { clusterWide: layers.cluster, ofBroker: layers.broker };
      resolved = { layers, state: resolveBroker(fixed, dynamic) };
    }
    return resolved.state;
  };
  return {
    apply(type, name, current, operation, operand) {
      const applied = applyConfigOperation(type, name, current, operation, operand);
      return 'problem' in applied ? problemError(applied.problem) : applied;
    },
    validate(type, resourceName, values, layers, before) {
      switch (type) {
        case configResourceType.topic:
          return toApiError(
            errorCode.INVALID_CONFIG,
            validateTopicConfigs(values, effective(layers).values, before) ?? ownTopicProblem(resourceName, values),
          );
        case configResourceType.broker: {
          const ofBroker = resourceName !== '';
          const isOwn = ofBroker && Number(resourceName) === fixed.nodeId;
          // The forwarding broker has validated the rest, because its other settings may differ from this node's.
          const problem = isOwn
            ? validateBrokerConfigChange(effective(layers), values, ofBroker)
            : validateBrokerConfigForm(values, ofBroker);
          return toApiError(errorCode.INVALID_REQUEST, problem);
        }
        case configResourceType.group:
          return toApiError(errorCode.INVALID_CONFIG, validateGroupConfigs(values, effective(layers).values));
        case configResourceType.clientMetrics:
          return orNull(validateClientMetricsConfigs(values));
        default:
          return apiError(errorCode.INVALID_REQUEST, `Unknown resource type ${type}`);
      }
    },
    describeTopic: (topic, layers, replicas) =>
      describeTopic(effective(layers), topic, everything, { replicas, addingReplicas: [], isr: replicas }).map(
        ({ name, value, readOnly, source, isSensitive }): CreatedTopicConfig => ({
          name,
          // The client's value is returned exactly as the client gave it.
          value: isSensitive ? value : (topic.get(name) ?? value),
          readOnly,
          configSource: source,
          isSensitive,
        }),
      ),
  };
}

/** Internal topics cannot be tiered, because brokers load them from local disk. */
function ownTopicProblem(topic: string, values: ReadonlyMap<string, string>): string | null {
  const isTiered = values.get('remote.storage.enable')?.trim().toLowerCase() === 'true';
  return isSystemTopic(topic) && isTiered
    ? `${topic} cannot be tiered, because brokers need all of it on their disks.`
    : null;
}

// The source of a value is known only if its synonyms are looked up.
const everything = { keys: null, includeSynonyms: true, includeDocumentation: false };

function toApiError(code: number, problem: string | null): ApiError | null {
  return problem === null ? null : apiError(code, problem);
}

function orNull(problem: ConfigProblem | null): ApiError | null {
  return problem === null ? null : problemError(problem);
}

function problemError({ code, message }: ConfigProblem): ApiError {
  return apiError(errorCode[code], message);
}
