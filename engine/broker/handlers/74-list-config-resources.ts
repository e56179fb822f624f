import { limits } from '../../base/limits.ts';
import { configResourceType } from '../../metadata/config/codes.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ListConfigResourcesRequest } from '../../protocol/generated/list-config-resources-request.js';
import type { ConfigResource } from '../../protocol/generated/list-config-resources-response.js';
import { inParts } from '../../protocol/message-in-parts.ts';
import type { Init } from '../../protocol/types.ts';
import { endpointOf } from '../endpoint-of.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * ListConfigResources, versions 0 and 1 (KIP-714, KIP-1142): the names of resources that have, or may have, configs.
 * Version 0 lists client metrics subscriptions. Version 1 lists the requested types, or all types if none is named, and
 * returns UNSUPPORTED_VERSION if one is unknown. All topics and brokers are listed, but only those groups and
 * subscriptions that have configs.
 */
const listed: readonly number[] = [
  configResourceType.topic,
  configResourceType.broker,
  configResourceType.brokerLogger,
  configResourceType.clientMetrics,
  configResourceType.group,
];

export const handleListConfigResources: HandlerOf<'ListConfigResources'> = (request, context, services, respond) => {
  const types = requestedTypes(request, context.version);
  for (const type of types) {
    if (listed.includes(type)) continue;
    respond({ errorCode: errorCode.UNSUPPORTED_VERSION });
    return;
  }
  respond((lists) => ({
    configResources: lists.of(inParts(resourcesOf(types, context, services), limits.describedAtOnce)),
  }));
};

function* resourcesOf(
  types: Iterable<number>,
  context: Request,
  services: BrokerServices,
): Generator<Init<ConfigResource>> {
  for (const type of types) {
    for (const resourceName of namesOf(type, context, services)) {
      yield context.version === 0 ? { resourceName } : { resourceName, resourceType: type };
    }
  }
}

function requestedTypes(request: ListConfigResourcesRequest, version: number): Iterable<number> {
  if (version === 0) return [configResourceType.clientMetrics];
  return request.resourceTypes.length === 0 ? listed : new Set(request.resourceTypes);
}

function namesOf(type: number, context: Request, services: BrokerServices): Iterable<string> {
  switch (type) {
    case configResourceType.topic:
      return topicNames(services);
    case configResourceType.broker:
    case configResourceType.brokerLogger:
      return services
        .cluster()
        .brokers.filter((broker) => endpointOf(broker, context.identity.listenerName) !== undefined)
        .map(({ id }) => String(id));
    default:
      return services.resourceConfigs(type).keys();
  }
}

function* topicNames({ topics }: BrokerServices): Generator<string> {
  for (let row = 0; row < topics.rowCount; row++) if (topics.isLive(row)) yield topics.nameOf(row);
}
