import type {
  AlterConfigsResource,
  IncrementalAlterConfigsRequest,
} from '../../protocol/generated/incremental-alter-configs-request.js';
import type { IncrementalAlterConfigsResponse } from '../../protocol/generated/incremental-alter-configs-response.js';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import type { Init } from '../../protocol/types.ts';
import { alterResources, duplicateKeys } from '../alter-resources.ts';
import type { ApiError } from '../api-error.ts';
import { changeConfigs } from '../config-changes.ts';
import type { Decision, DecisionContext } from '../decision.ts';

type Response = Init<IncrementalAlterConfigsResponse>;

/** IncrementalAlterConfigs (KIP-339). Resources succeed or fail independently. */
export function incrementalAlterConfigs(
  context: DecisionContext,
  request: IncrementalAlterConfigsRequest,
): Decision<Response> {
  return alterResources(request, (resource) => alter(context, resource));
}

function alter(context: DecisionContext, resource: AlterConfigsResource): readonly MetadataRecord[] | ApiError {
  const id = { type: resource.resourceType, name: resource.resourceName };
  if (new Set(resource.configs.map(({ name }) => name)).size !== resource.configs.length) return duplicateKeys;
  const changes = resource.configs.map(({ name, configOperation: operation, value }) => ({ name, operation, value }));
  return changeConfigs(context, id, changes, false);
}
