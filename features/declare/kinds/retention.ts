/** Detects topic config changes that would delete records. */

/** @param after null if the config is removed, so that the brokers' default applies. */
export function deletesRecords(key: string, before: string, after: string | null): boolean {
  if (key === 'cleanup.policy') {
    const policies = (text: string): string[] => text.split(',').flatMap((each) => each.trim() || []);
    return policies(after ?? 'delete').some((policy) => !policies(before).includes(policy));
  }
  if (!/^(log\.)?retention\.(ms|bytes)$/.test(key)) return false;
  const limit = (text: string): number => (Number(text) < 0 ? Infinity : Number(text));
  return after === null || limit(after) < limit(before);
}
