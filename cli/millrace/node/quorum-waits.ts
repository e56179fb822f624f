/** A node that waits for a quorum has not opened its port, so only a command on its machine can find out why. */
import type { Address } from '#client/addresses.ts';
import { describeQuorumWait } from '#engine/coordinator/quorum-monitor.ts';
import { isListening } from '#engine/io/net/is-listening.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import { type ConfiguredNode, localNodes, nodeAt } from './local-nodes.ts';
import { metadataLossWarnings } from './metadata-loss.ts';

/** Says what keeps the local node with this listener from having a quorum. It finds nothing for a remote address. */
export async function localQuorumWaits(address: Address): Promise<Diagnostic[]> {
  const nodes = localNodes();
  const asked = nodeAt(address, nodes);
  if (asked === undefined) return [];
  const { voters, bootstrapServers, isController, nodeId } = asked.config;
  const controllers = voters.length > 0 ? voters : bootstrapServers.map((each) => ({ ...each, nodeId: -1 }));
  const isNamed = ({ config }: ConfiguredNode): boolean =>
    config.controllerListeners.some((own) => controllers.some((each) => each.port === own.port));
  const losses = nodes
    .filter((node) => node.config.isController && (node === asked || isNamed(node)))
    .flatMap(({ metadataDirectory }) => metadataLossWarnings(metadataDirectory));
  // A sole controller opens its listener last.
  if (controllers.length <= Number(isController)) return losses;
  const { promise, resolve: found } = Promise.withResolvers<Diagnostic[]>();
  describeQuorumWait(controllers, isListening, (problem, reachableCount) => {
    const isStuck = losses.length > 0 || reachableCount <= controllers.length / 2;
    const advice = reachableCount < controllers.length ? 'Start the missing controllers.' : 'Read their logs.';
    found(isStuck ? [{ what: `node ${nodeId} is running, but ${problem}`, advice }] : []);
  });
  return [...(await promise), ...losses];
}
