import type { NodeId } from '../base/brands.ts';
import { controllerChannelLimits as limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import type { ControllerNode } from '../controller-access/channel/controller-channel.ts';
import type { ControllerClient } from '../controller-access/channel/controller-client.ts';
import { createControllerChannels } from '../controller-access/channel/create-controller-channels.ts';
import { LeaderChangeListener } from '../controller-access/channel/leader-change-listener.ts';
import { localController } from '../controller-access/channel/local-controller.ts';
import { systemClock } from '../io/clock.ts';
import { systemNetwork } from '../io/net/node-network.ts';
import { changeVotersApi } from '../quorum/network/voter-changes.ts';
import { RpcClient } from '../rpc/rpc-client.ts';
import { controllerAuthentication } from './controller-authentication.ts';
import type { MetadataSide } from './metadata-side.ts';
import type { NodeOptions } from './node-options.ts';
import { millraceVersion } from './version.ts';

/** Creates this broker's channels to the active controller. Call this before the metadata log starts. */
export function connectToController(node: NodeOptions, metadata: MetadataSide, logger: Logger): ControllerClient {
  const { config, fatal, network = systemNetwork } = node;
  const { raft, random, controller } = metadata;
  const authentication = controllerAuthentication(config, random, logger, metadata.providerFailures);
  const toController = createControllerChannels({
    nodeId: config.nodeId,
    softwareVersion: millraceVersion(),
    sessionTimeoutMs: config.values.number('broker.session.timeout.ms'),
    clock: systemClock,
    random,
    logger,
    own: localController({
      controller,
      quorum: raft,
      properties: () => metadata.image.committed.controllerProperties(),
      logger,
      authorizer: metadata.authorizer,
      changeVoters: (key, version, body, by) =>
        changeVotersApi(metadata.voterChanges, key, version, body, (change) => metadata.events.changed(by, [change])),
    }),
    leaderId: () => raft.leaderId(),
    nodeOf: (id) => controllerNode(node, metadata, id),
    connect: ({ id, host, port }, clientId) =>
      new RpcClient({
        connect: (events, connected) =>
          network.connect({
            host,
            port,
            events,
            connected,
            tls: metadata.tls.clientOf(config.controllerListenerNames[0] ?? ''),
          }),
        clock: systemClock,
        clientId,
        maxResponseBytes: limits.responseBytes,
        authentication,
        host,
        expectedPeer: { clusterId: metadata.clusterId, nodeId: id, softwareVersion: millraceVersion() },
        failures: metadata.nodeFailures.ofNode(id, host, port),
      }),
    failed: (error) => fatal('a request to the controller failed', error),
  });
  raft.register(new LeaderChangeListener(() => toController.leaderChanged()));
  return toController;
}

/** The address from the quorum, or else from the controller's registration. */
function controllerNode({ config }: NodeOptions, metadata: MetadataSide, id: NodeId): ControllerNode | undefined {
  const registered = metadata.image.committed.controllers.get(id)?.endpoints ?? [];
  for (const endpoints of [metadata.endpointsOf(id), registered]) {
    for (const name of config.controllerListenerNames) {
      const found = endpoints.find((endpoint) => endpoint.name === name);
      if (found !== undefined) return { id, host: found.host, port: found.port };
    }
  }
  return undefined;
}
