import { BroadcastChannel } from 'node:worker_threads';
import type { LagReport } from '#engine/metrics/lag.ts';
import type { ShareReport } from '#engine/metrics/share-activity.ts';
import type { ClientPush } from '#engine/protocol/client-push.ts';
import type { MirrorReport } from '#engine/protocol/mirror-report.ts';
import type { TierReport } from '#engine/protocol/tier-report.ts';

export type MetricsMessage =
  | { readonly kind: 'lagWanted' }
  | { readonly kind: 'lag'; readonly report: LagReport }
  | { readonly kind: 'shares'; readonly report: ShareReport }
  | { readonly kind: 'tier'; readonly report: TierReport }
  | { readonly kind: 'mirrors'; readonly reports: readonly MirrorReport[] }
  | { readonly kind: 'push'; readonly push: ClientPush };

export interface MetricsChannel {
  postMessage(message: MetricsMessage): void;
  close(): void;
}

/**
 * One end of the channel from a shard, the remote thread or the mirror thread to the metrics thread. It is opened by
 * name, so either thread can restart independently. Several nodes may share a process, but never a log directory.
 */
export function openMetricsChannel(
  directories: readonly { readonly path: string }[],
  shard: number | 'remote' | 'mirror',
  received: (message: MetricsMessage) => void,
): MetricsChannel {
  const channel = new BroadcastChannel(`millrace metrics ${shard} ${directories[0]?.path}`).unref();
  let isOpen = true;
  channel.onmessage = ({ data }) => received(data as MetricsMessage);
  return {
    postMessage: (message) => {
      if (isOpen) channel.postMessage(message);
    },
    close: () => {
      isOpen = false;
      channel.close();
    },
  };
}
