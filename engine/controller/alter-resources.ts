import { type NamedResource, repeatedResources } from '../metadata/config/repeated-resources.ts';
import { errorCode } from '../protocol/errors.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { type ApiError, apiError, isError, noError } from './api-error.ts';
import type { Decision } from './decision.ts';

interface AlterRequest<R extends NamedResource> {
  readonly resources: readonly R[];
  readonly validateOnly: boolean;
}

interface AlterResponse {
  readonly throttleTimeMs: number;
  readonly responses: readonly (ApiError & NamedResource)[];
}

export const duplicateKeys = apiError(errorCode.INVALID_REQUEST, 'Error due to duplicate config keys');
const duplicateResource = apiError(errorCode.INVALID_REQUEST, 'Each resource must appear at most once.');

/** Applies `alter` to each resource of a request. Resources succeed or fail independently. */
export function alterResources<R extends NamedResource>(
  { resources, validateOnly }: AlterRequest<R>,
  alter: (resource: R) => readonly MetadataRecord[] | ApiError,
): Decision<AlterResponse> {
  const repeated = repeatedResources(resources);
  const records: MetadataRecord[] = [];
  const responses = resources.map((resource) => {
    const changed = repeated.has(resource) ? duplicateResource : alter(resource);
    if (!isError(changed)) for (const record of changed) records.push(record);
    const { errorCode, errorMessage } = isError(changed) ? changed : noError;
    const { resourceType, resourceName } = resource;
    return { errorCode, errorMessage, resourceType, resourceName };
  });
  return { records: validateOnly ? [] : records, atomic: false, response: { throttleTimeMs: 0, responses } };
}
