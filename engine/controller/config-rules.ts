import type { NodeId } from '../base/brands.ts';
import type { ApiError } from './api-error.ts';

/** What the controller needs from the definitions of configs. Errors have Kafka's codes and messages. */
export interface ConfigRules {
  /** The new value of a key after one operation of IncrementalAlterConfigs (KIP-339); null removes the key. */
  apply(
    type: number,
    name: string,
    current: string | undefined,
    operation: number,
    operand: string | null,
  ): { readonly value: string | null } | ApiError;
  /** Checks all new values of a resource: unknown keys, values that cannot be parsed or are out of range. */
  validate(
    type: number,
    resourceName: string,
    values: ReadonlyMap<string, string>,
    layers: BrokerLayers,
    before?: ReadonlyMap<string, string>,
  ): ApiError | null;
  /** A topic's configs with their sources, sorted by name. */
  describeTopic(
    topic: ReadonlyMap<string, string>,
    layers: BrokerLayers,
    replicas: readonly NodeId[],
  ): readonly CreatedTopicConfig[];
}

/** The dynamic configs of brokers as last written; the rules know the static ones. */
export interface BrokerLayers {
  readonly broker: ReadonlyMap<string, string>;
  readonly cluster: ReadonlyMap<string, string>;
}

export interface CreatedTopicConfig {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  /** 1 topic, 2 this broker, 3 all brokers, 4 static broker, 5 default (KIP-226). */
  readonly configSource: number;
  readonly isSensitive: boolean;
}
