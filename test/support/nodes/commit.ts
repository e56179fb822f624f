import { currentCommit } from '../../../cli/millrace/bench/cluster/process-stats.ts';

/** The fields with which a line in results/ names its commit. */
export function describeCommit(cwd?: string): { readonly commit: string; readonly dirty: boolean } {
  const [commit, dirty] = (currentCommit(cwd) ?? '').split('-');
  return { commit, dirty: dirty !== undefined };
}
