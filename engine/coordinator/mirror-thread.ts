import { isMirrorConfig } from '../base/mirror.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import type { MirrorMetadata } from '../threads/mirror-task.ts';
import { ClientThread } from './client-thread.ts';
import { isMirrored, mirroredTopicIn } from './mirrored-topics.ts';
import type { NodeOptions } from './node-options.ts';

/** Metadata changes within this window are sent as one batch. */
const gatherMs = 10;

/** Runs the mirror thread, and tells it about the mirrors and their topics. */
export class MirrorThread {
  private readonly nodeId: number;
  private readonly image: CommittedView;
  private readonly thread: ClientThread;
  /** The mirrored topics that the thread knows. */
  private readonly sent = new Set<string>();
  private readonly changed = new Set<string>();
  private timer: NodeJS.Timeout | undefined;

  constructor(options: NodeOptions, shards: number, paths: readonly string[], image: CommittedView) {
    const { config, mirrorEntry: entry } = options;
    this.nodeId = config.nodeId;
    this.image = image;
    const kind = { name: 'mirror', purpose: 'mirroring', entry, listener: config.interBrokerListenerName };
    this.thread = new ClientThread(options, kind, shards, paths, () => this.sendAll());
  }

  start(): Promise<void> {
    return this.thread.start();
  }

  imageChanged({
    createdTopics,
    removedTopics,
    changedPartitions,
    changedConfigs,
    brokersChanged,
  }: ImageChanges): void {
    const names = [
      ...createdTopics.values().map(({ name }) => name),
      ...removedTopics.values().map(({ topic }) => topic.name),
      ...changedPartitions.keys().map((id) => this.image.topics.get(id)?.name ?? ''),
      ...changedConfigs.values().map(({ type, name }) => (type === configResourceType.topic ? name : '')),
    ];
    for (const name of names) if (this.sent.has(name) || isMirrored(this.image, name)) this.changed.add(name);
    if (this.changed.size > 0 || changedConfigs.size > 0 || brokersChanged) {
      this.timer ??= setTimeout(() => this.send(), gatherMs).unref();
    }
  }

  close(): Promise<void> {
    clearTimeout(this.timer);
    return this.thread.close();
  }

  private sendAll(): void {
    for (const { name } of this.image.topics.values()) if (isMirrored(this.image, name)) this.changed.add(name);
    this.send();
  }

  private send(): void {
    const { image } = this;
    clearTimeout(this.timer);
    this.timer = undefined;
    const topics = new Map(this.changed.values().map((name) => [name, mirroredTopicIn(image, name, this.nodeId)]));
    this.changed.clear();
    for (const [name, topic] of topics) {
      if (topic === null) this.sent.delete(name);
      else this.sent.add(name);
    }
    const configs = new Map(
      image
        .configs(configResourceType.broker, '')
        .entries()
        .filter(([key]) => isMirrorConfig(key)),
    );
    const live = image.brokers.values().filter(({ fenced }) => !fenced);
    const isCoordinator = Math.min(...live.map(({ id }) => id)) === this.nodeId;
    this.thread.send({ kind: 'metadata', configs, isCoordinator, topics } satisfies MirrorMetadata);
  }
}
