import type { ThreadIndex } from '../base/brands.ts';
import { Link, type LinkOptions } from './link.ts';
import type { Mesh } from './mesh.ts';

/**
 * Creates a `Link` over the control messages of the mesh to each of its other threads, by thread index. Rings keep
 * their messages until a thread starts, so there is no handshake. Call `peerStarted` after `Mesh.renew`.
 */
export function controlLinks(mesh: Mesh, clock: LinkOptions['clock']): ReadonlyMap<ThreadIndex, Link> {
  const linkTo = (thread: ThreadIndex): Link => {
    // The limits on connections and on their requests in flight already bound the pending requests.
    const maxPending = Number.POSITIVE_INFINITY;
    const link = new Link({ clock, send: (message) => mesh.sendControl(thread, message), maxPending });
    link.peerStarted();
    return link;
  };
  return new Map(mesh.links.map(({ thread }) => [thread, linkTo(thread)]));
}
