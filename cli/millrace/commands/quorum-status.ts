/** `millrace status` says why it is still waiting for a quorum, and goes on waiting. */
import type { Command } from 'commander';
import { parseAddresses } from '#client/addresses.ts';
import type { Client } from '#client/client.ts';
import { describeMembers } from '#client/quorum.ts';
import type { QuorumMember } from '#engine/metadata/quorum-members.ts';
import { CommandError, SettingsError } from '#features/common/command-error.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import type { CommonOptions, Context } from '../context.ts';

const checkIntervalMs = 3000;

const noController: Diagnostic = {
  what: 'the broker has responded, but no active controller has',
  advice: 'A majority of the controllers must be running. The log and /healthz of each say what it waits for.',
};

/** Like `Context.withClient`, but `work` begins once the active controller has described the quorum. */
export async function withQuorum(
  context: Context,
  command: Command,
  work: (client: Client, options: CommonOptions, members: QuorumMember[]) => Promise<void>,
): Promise<void> {
  const { server } = command.optsWithGlobals<CommonOptions>();
  const said = new Set<string>();
  let stage = 'connecting' as 'connecting' | 'connected' | 'over';
  const explain = async (): Promise<void> => {
    const found = await localWaits(server);
    for (const { what, advice } of found.length === 0 && stage === 'connected' ? [noController] : found) {
      if (stage !== 'over' && !said.has(what)) context.streams.stderr.write(`No quorum: ${what}.\n${advice}\n`);
      said.add(what);
    }
  };
  const timer = setInterval(explain, checkIntervalMs);
  try {
    await context.withClient(command, async (client, options) => {
      stage = 'connected';
      timer.refresh();
      const members = await describeMembers((key, request) => client.call(key, request));
      stage = 'over';
      clearInterval(timer);
      await work(client, options, members);
    });
  } catch (error) {
    // With a short --wait, the first check has not run yet.
    if (stage === 'connecting' && error instanceof CommandError && !(error instanceof SettingsError)) await explain();
    throw error;
  } finally {
    stage = 'over';
    clearInterval(timer);
  }
}

async function localWaits(server: string): Promise<Diagnostic[]> {
  try {
    const { localQuorumWaits } = await import('../node/quorum-waits.ts');
    return (await Promise.all(parseAddresses(server).map(localQuorumWaits))).flat();
  } catch (error) {
    return [{ what: 'the nodes on this machine could not be examined', advice: String(error) }];
  }
}
