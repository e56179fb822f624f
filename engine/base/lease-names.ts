/**
 * The names under which commands store their claims to a lease, as client metrics subscriptions (docs/decisions/0050).
 * Commands and controllers of different releases meet in one cluster, so a prefix never changes.
 */

/** No prefix may begin with another one, or a command would take the claims to that lease for claims to its own. */
export const leasePrefix = {
  /** The lease of the commands that reassign replicas or stop nodes. */
  cluster: 'millrace-lease-',
  /** The leases of the commands that create a user. A hash of the user's name follows. */
  user: 'millrace-user-lease-',
} as const;

/** Whether the client metrics subscription with this name is a claim to a lease. */
export function isLeaseClaim(subscriptionName: string): boolean {
  return Object.values(leasePrefix).some((prefix) => subscriptionName.startsWith(prefix));
}
