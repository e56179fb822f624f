import type { Call } from '../../http/route.ts';

/** URLs of resources, with the host and path of the caller's own request. */
export class Links {
  readonly #root: string;
  readonly clusterId: string;

  constructor(call: Call, clusterId: string) {
    const { origin, pathname } = new URL(call.request.url);
    this.#root = `${origin}${pathname.startsWith('/kafka/') ? '/kafka' : ''}/v3/clusters`;
    this.clusterId = clusterId;
  }

  /** `of('topics', 'orders', 'partitions')`; without arguments, the cluster itself. */
  of(...path: readonly (string | number)[]): string {
    return [this.#root, this.clusterId, ...path]
      .map((part, index) => (index === 0 ? part : encodeURIComponent(part)))
      .join('/');
  }

  to(...path: readonly (string | number)[]): { related: string } {
    return { related: this.of(...path) };
  }

  /**
   * Builds a resource. `path` alternates kinds and names, and may end with a kind. `namePath` replaces it in the
   * resource name.
   */
  resource(kind: string, path: readonly (string | number)[], fields: object, namePath = path) {
    const name = namePath.reduce<string>(
      (text, part, index) => (index % 2 === 0 ? `${text}/${singular(String(part))}` : `${text}=${part}`),
      `crn:///kafka=${this.clusterId}`,
    );
    return { kind, metadata: { self: this.of(...path), resource_name: name }, cluster_id: this.clusterId, ...fields };
  }

  list(kind: string, path: readonly (string | number)[], data: readonly object[]) {
    return { kind, metadata: { self: this.of(...path), next: null }, data };
  }
}

const others: Readonly<Record<string, string>> = { replicas: 'replica', 'consumer-groups': 'consumer-group' };

function singular(plural: string): string {
  return others[plural] ?? plural.replace(/s$/, '');
}
