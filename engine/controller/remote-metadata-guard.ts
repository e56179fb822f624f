/** Tiered segments cannot be read without `__remote_log_metadata`, so the controller keeps it from losing records. */
import { configResourceType } from '../metadata/config/codes.ts';
import { noRetention, remoteMetadataTopic } from '../metadata/image/states.ts';
import { errorCode } from '../protocol/errors.ts';
import { type ApiError, apiError } from './api-error.ts';
import type { DecisionContext } from './decision.ts';

const required = new Map([...noRetention, ['cleanup.policy', 'delete']]);

export function deletionProblem({ image }: DecisionContext, topic: string): ApiError | null {
  if (topic !== remoteMetadataTopic) return null;
  for (const [, { name }] of image.topics()) {
    const isTiered = image.configs(configResourceType.topic, name).get('remote.storage.enable');
    if (isTiered?.trim().toLowerCase() !== 'true') continue;
    const message = `${topic} cannot be deleted, because it lists the segments of tiered topics such as ${name}.`;
    return apiError(errorCode.POLICY_VIOLATION, message);
  }
  return null;
}

/** Null if the config of that topic may change to `value`; a null value removes it. */
export function configChangeProblem(topic: string, name: string, value: string | null): string | null {
  const wanted = topic === remoteMetadataTopic ? required.get(name) : undefined;
  if (wanted === undefined || value?.trim() === wanted) return null;
  return `${name} of ${topic} must be ${wanted}: tiered segments cannot be read once their records there are gone.`;
}
