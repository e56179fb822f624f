/** Client quotas (KIP-546), as stored in metadata records. */

/** A null name means the default for the entity type. */
export type QuotaEntity = readonly (readonly [type: string, name: string | null])[];

export interface ClientQuota {
  /** Sorted by entity type. */
  readonly entity: QuotaEntity;
  readonly key: string;
  readonly value: number;
}

/** A change of a cluster's quotas. */
export interface QuotaChange {
  /** The change lists all quotas, and replaces the earlier ones. */
  readonly all: boolean;
  readonly set: readonly ClientQuota[];
  readonly removed: readonly Omit<ClientQuota, 'value'>[];
}

/** Sorts the parts of an entity, whose order does not matter. */
export function entityOf(
  parts: readonly { readonly entityType: string; readonly entityName: string | null }[],
): QuotaEntity {
  return parts
    .map(({ entityType, entityName }) => [entityType, entityName] as const)
    .sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}
