/** Keeps a mirrored topic's configs equal to the source topic's. Pure. */
import { type ConfigExclusions, copiesConfig } from '#engine/base/mirror-selection.ts';
import { type CopiedConfigs, retentionKeys } from '../../common/copied-configs.ts';

export interface ConfigUpdate {
  readonly set: Map<string, string>;
  readonly remove: string[];
}

/** The changes that make a topic's overrides match the copied configs. Other configs are unchanged. */
export function configChanges(
  definition: ConfigExclusions,
  current: ReadonlyMap<string, string>,
  { configs, leftOut }: CopiedConfigs,
): ConfigUpdate {
  const isKept = (key: string) =>
    configs.has(key) ||
    retentionKeys.includes(key) ||
    !copiesConfig(definition, key) ||
    leftOut.some((each) => each.key === key);
  return {
    set: new Map([...configs].filter(([key, value]) => current.get(key) !== value)),
    remove: [...current.keys()].filter((key) => !isKept(key)),
  };
}
