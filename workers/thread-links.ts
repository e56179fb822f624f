import { type ChannelLink, channelLink } from '#engine/io/channel-link.ts';

/**
 * One end of the link between a service thread and one of its peers, which is a shard unless it is named. Several nodes
 * may share a process, but never a log directory.
 */
export function threadLink(
  { directories }: { readonly directories: readonly { readonly path: string }[] },
  thread: 'metrics' | 'remote' | 'mirror',
  peer: number | 'remote' | 'mirror',
): ChannelLink {
  return channelLink(`millrace ${thread} ${peer} ${directories[0]?.path}`);
}
