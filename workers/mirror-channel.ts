/**
 * The channel between a shard and the mirror thread. It is opened by name, so either thread can restart independently.
 */
import { randomUUID } from 'node:crypto';
import { BroadcastChannel } from 'node:worker_threads';
import type {
  MirrorReport,
  MirrorThreadCalls,
  PromotionCheck,
  PromotionRequest,
} from '#engine/protocol/mirror-report.ts';

type Directories = readonly { readonly path: string }[];

/** A call without `promotion` requests the reports. */
interface Call {
  readonly id: string;
  readonly promotion?: PromotionRequest;
}

/** A thread that has just started announces itself, so that calls that it missed are sent again. */
type Reply = { readonly id: string; readonly response: unknown } | 'started';

const timeoutMs = { reports: 5000, prepare: 25_000 };

function openChannel(directories: Directories, shard: number): BroadcastChannel {
  return new BroadcastChannel(`millrace mirror ${shard} ${directories[0]?.path}`).unref();
}

/** The shard's end. The channel is open only while a call waits. */
export function mirrorThreadCalls(directories: Directories, shard: number): MirrorThreadCalls {
  const call = <Response>(
    request: Omit<Call, 'id'>,
    waitMs: number,
    onResponse: (response: Response | null) => void,
  ): void => {
    const channel = openChannel(directories, shard);
    const message: Call = { ...request, id: randomUUID() };
    const end = (response: Response | null): void => {
      clearTimeout(timer);
      channel.close();
      onResponse(response);
    };
    const timer = setTimeout(() => end(null), waitMs).unref();
    channel.onmessage = ({ data }: { data: Reply | Call }) => {
      if (data === 'started') channel.postMessage(message);
      else if (data.id === message.id && 'response' in data) end(data.response as Response);
    };
    channel.postMessage(message);
  };
  return {
    reports: (onResponse) => call({}, timeoutMs.reports, onResponse),
    prepare: (promotion, onResponse) => call({ promotion }, timeoutMs.prepare, onResponse),
  };
}

export interface MirrorService {
  reports(): readonly MirrorReport[];
  prepare(request: PromotionRequest): Promise<PromotionCheck>;
}

/** The mirror thread's end. */
export function serveShard(directories: Directories, shard: number, service: MirrorService): void {
  const channel = openChannel(directories, shard);
  const reply = (message: Reply): void => channel.postMessage(message);
  channel.onmessage = async ({ data: { id, promotion } }: { data: Call }) => {
    reply({ id, response: promotion === undefined ? service.reports() : await service.prepare(promotion) });
  };
  reply('started');
}
