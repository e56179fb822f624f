import type { EntityNames } from '#client/quotas.ts';

/** The default entity's name in Apache Kafka's commands. */
export const defaultName = '<default>';

/** For example `client-id "shop", user "alice"`; no two entities have the same name. */
export function entityName(entity: EntityNames): string {
  return Object.keys(entity)
    .sort()
    .map((type) => `${type} ${entity[type] === null ? defaultName : JSON.stringify(entity[type])}`)
    .join(', ');
}
