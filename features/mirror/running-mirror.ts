/** One mirror on one broker, for one version of its definition. A stopped one only watches the source. */
import { Client } from '#client/client.ts';
import { KnownCluster } from '#client/cluster.ts';
import type { ConnectSettings } from '#client/settings.ts';
import type { Clock } from '#engine/base/clock.ts';
import type { Logger } from '#engine/base/logger.ts';
import { type ClientProperties, isTopicStopped, type MirrorDefinition, mirrorNameKey } from '#engine/base/mirror.ts';
import { copiesConfig } from '#engine/base/mirror-selection.ts';
import type { MirrorStore } from '#engine/base/mirror-store.ts';
import type { MirrorReport, PromotionCheck, PromotionRequest } from '#engine/protocol/mirror-report.ts';
import type { MirroredTopic } from '#engine/threads/mirror-task.ts';
import { LocalBroker, sourceOf } from './connections.ts';
import { MirrorFetchers } from './fetch/fetchers.ts';
import { MirrorSync } from './sync/mirror-sync.ts';
import { topicSelection } from './sync/selection.ts';
import { sourceSettings } from './sync/source-connection.ts';

/** A failover waits until the coordinator's calls to this cluster have ended. */
export const callTimeoutMs = 15_000;

/** State shared by a broker's mirrors. */
export interface MirrorHost {
  readonly nodeId: number;
  /** How to connect to this cluster. */
  readonly local: ConnectSettings;
  readonly clock: Clock;
  readonly logger: Logger;
  /** `socket.request.max.bytes` and `default.replication.factor` of this broker. */
  readonly maxRequestBytes: number;
  /** Null if nobody has set it. */
  readonly defaultReplicationFactor: number | null;
  readonly storeOf: (mirror: string) => MirrorStore;
  /** The mirrored topics of all mirrors. */
  readonly topics: ReadonlyMap<string, MirroredTopic>;
}

export class RunningMirror {
  private readonly name: string;
  private readonly definition: MirrorDefinition;
  private readonly properties: ClientProperties;
  private readonly host: MirrorHost;
  private readonly settings: ConnectSettings;
  private readonly source: KnownCluster;
  private readonly local: Client;
  private readonly destination: LocalBroker;
  private readonly fetchers: MirrorFetchers;
  private readonly isSelected: (topic: string) => boolean;
  private coordinator:
    | { readonly sync: MirrorSync; readonly clients: readonly [source: Client, local: Client] }
    | undefined;

  /** Throws if the definition or the client properties cannot be used. */
  constructor(name: string, definition: MirrorDefinition, properties: ClientProperties, host: MirrorHost) {
    this.name = name;
    this.definition = definition;
    this.properties = properties;
    this.host = host;
    this.isSelected = topicSelection(definition);
    const followsLogStart = copiesConfig(definition, 'retention.ms');
    this.settings = sourceSettings(definition.bootstrapServers, properties);
    this.source = new KnownCluster(this.settings);
    this.local = Client.unconnected(host.local);
    this.destination = new LocalBroker(this.local, host.nodeId, name);
    const { clock, logger, maxRequestBytes } = host;
    const environment = {
      source: sourceOf(this.source, definition.sourceClusterId),
      destination: this.destination,
      store: host.storeOf(name),
      maxRequestBytes,
      clock,
      logger,
    };
    this.fetchers = new MirrorFetchers({ name, definition, followsLogStart, environment });
  }

  /** The pattern is checked here too: a principal with ALTER_CONFIGS on a topic can set its reverse mirror. */
  topicChanged(name: string): void {
    if (this.definition.state === 'STOPPED') return;
    const topic = this.host.topics.get(name);
    const isOwn = topic?.configs.get(mirrorNameKey) === this.name && this.isSelected(name);
    this.fetchers.setTopic(name, isOwn && !isTopicStopped(this.definition, name) ? topic : null);
  }

  async setCoordinator(isCoordinator: boolean): Promise<void> {
    const { name, definition, properties, host, coordinator } = this;
    if (isCoordinator && definition.state !== 'PAUSED' && coordinator === undefined) {
      // Responses come in order, so the coordinator's slow requests must not share a connection with appends.
      const [source, local] = [Client.unconnected(this.settings), Client.unconnected({ ...host.local, callTimeoutMs })];
      const sync = new MirrorSync({
        name,
        definition,
        properties,
        source,
        local,
        topics: () => host.topics,
        logger: host.logger,
        store: host.storeOf(name),
        defaultReplicationFactor: host.defaultReplicationFactor,
      });
      this.coordinator = { sync, clients: [source, local] };
      sync.start();
    } else if (!isCoordinator && coordinator !== undefined) {
      this.coordinator = undefined;
      const [source, local] = coordinator.clients;
      // Closing waits for connections that are still being made, and the source may be unreachable.
      void source.close();
      await coordinator.sync.close();
      await local.close();
    }
  }

  report(): Pick<MirrorReport, 'topics' | 'sync'> {
    return { topics: this.fetchers.report(), sync: this.coordinator?.sync.report() ?? [] };
  }

  /** Undefined unless this broker is the coordinator. */
  prepare(request: PromotionRequest): Promise<PromotionCheck> | undefined {
    return this.coordinator?.sync.prepare(request);
  }

  /** Resolves when no change of this cluster is in flight. */
  async close(): Promise<void> {
    this.fetchers.close();
    void this.source.close();
    await Promise.all([this.destination.close(), this.setCoordinator(false)]);
    await this.local.close();
  }
}
