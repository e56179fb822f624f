/** The number of replicas where nobody has set one (docs/decisions/0077). */

/** Three replicas let a partition lose one, and still keep each record on two disks. */
export const maxDefaultReplicas = 3;

export function defaultReplicaCount(brokerCount: number): number {
  return Math.max(1, Math.min(maxDefaultReplicas, brokerCount));
}

/** The topic config with which an operator accepts fewer replicas. */
export const acceptedFactorKey = 'millrace.accepted.replication.factor';
