import { currentCommit } from '#bench/harness/cluster/process-stats.ts';

/** Returns the fields that identify the commit in a results/ line. */
export function describeCommit(cwd?: string): { readonly commit: string; readonly dirty: boolean } {
  const [commit, dirty] = (currentCommit(cwd) ?? '').split('-');
  return { commit, dirty: dirty !== undefined };
}
