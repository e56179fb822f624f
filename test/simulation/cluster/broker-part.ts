import type { Clock } from '#engine/base/clock.ts';
import type { Logger } from '#engine/base/logger.ts';
import { BrokerRegistration } from '#engine/controller-access/channel/broker-registration.ts';
import type { SendRequest } from '#engine/controller-access/channel/controller-client.ts';
import { defaultMinIsrFeature } from '#engine/metadata/config/min-insync-replicas.ts';
import { flushQuorumFeature } from '#engine/protocol/features.ts';
import type { ImpairedLogDir } from '#engine/protocol/generated/broker-heartbeat-request.js';
import type { SilentHost } from '#engine/protocol/silent-hosts.ts';
import { supportedFeatures } from '../../support/worlds/controller-fixture.ts';
import { clusterId, directoryIdOf, voterOf } from './setup.ts';

export interface BrokerEnvironment {
  readonly nodeId: number;
  readonly isController: boolean;
  /** False stands for an older release, whose followers flush before they fetch. */
  readonly isCurrentRelease: boolean;
  readonly clock: Clock;
  readonly incarnationId: string;
  readonly logger: Logger;
  readonly previousBrokerEpoch: number;
  readonly ask: SendRequest;
  readonly heartbeatIntervalMs: number | undefined;
  readonly silentHosts: () => readonly SilentHost[];
  /** The image offset that the node's shard has acted on. */
  readonly imageOffset: () => number;
  readonly impairedLogDirs: () => readonly ImpairedLogDir[];
  readonly hasLostMetadata: () => boolean;
  readonly failed: (error: unknown) => void;
}

/** The broker role of a node. */
export class BrokerPart {
  readonly registration: BrokerRegistration;
  readonly incarnationId: string;
  isUnfenced = false;

  constructor(environment: BrokerEnvironment) {
    const { nodeId, isController, clock, logger, previousBrokerEpoch, ask, imageOffset, failed } = environment;
    const { endpoints } = voterOf(nodeId);
    this.incarnationId = environment.incarnationId;
    this.registration = new BrokerRegistration({
      nodeId,
      clusterId,
      incarnationId: this.incarnationId,
      rack: null,
      endpoints: [{ name: 'PLAINTEXT', host: `node${nodeId}`, port: 9092, securityProtocol: 0 }],
      controllerEndpoints: isController ? endpoints.map((each) => ({ ...each, securityProtocol: 0 })) : null,
      features: environment.isCurrentRelease
        ? [...supportedFeatures, flushQuorumFeature, defaultMinIsrFeature]
        : supportedFeatures,
      logDirs: [directoryIdOf(nodeId)],
      previousBrokerEpoch,
      heartbeatIntervalMs: environment.heartbeatIntervalMs ?? 500,
      sessionTimeoutMs: 3_000,
      silentHosts: environment.silentHosts,
      clock,
      logger,
      // The faults may last longer than a broker would wait.
      registrationTimeoutMs: 600_000,
      waitsForController: false,
      ask,
      imageOffset,
      offlineLogDirs: () => [],
      cordonedLogDirs: () => [],
      impairedLogDirs: environment.impairedLogDirs,
      hasLostMetadata: environment.hasLostMetadata,
      mayHeartbeat: () => true,
      unfenced: () => {
        this.isUnfenced = true;
      },
      refused: (reason) => failed(new Error(`the broker is refused: ${reason}`)),
    });
  }
}
