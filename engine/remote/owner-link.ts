import type { Link, Service } from '../threads/link.ts';
import { MovedError } from '../threads/link-error.ts';

/** The link to the shard that owns one replica. It follows the replica through handoffs, even during an upload. */
export class OwnerLink {
  private readonly links: readonly Link[];
  private owner = 0;

  /** `links` has one for each shard. */
  constructor(links: readonly Link[]) {
    this.links = links;
  }

  async call<Request, Response>(service: Service<Request, Response>, request: Request): Promise<Response> {
    for (;;) {
      try {
        return await this.links[this.owner].call(service, request);
      } catch (error) {
        if (!(error instanceof MovedError)) throw error;
        this.owner = error.shard;
      }
    }
  }
}
