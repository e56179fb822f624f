import { createHash } from 'node:crypto';
import { payloadLimits } from '#engine/base/payload-limits.ts';
import type { SchemaName } from '#engine/base/schema-ids.ts';
import { serveAll } from '#engine/io/channel-link.ts';
import type { Service } from '#engine/threads/link.ts';
import { digestOf } from '../../common/schemas/guid.ts';
import type { RegistryState } from '../../common/schemas/state.ts';
import type { SchemaVersion } from '../../common/schemas/types.ts';
import { type Dependency, InvalidSchema } from '../registry/schema-format.ts';
import { dependenciesOf } from '../registry/schemas.ts';

export interface SchemaRequest {
  readonly subject: string;
  readonly schema: SchemaName;
  /** The fingerprint of the thread's cached schema, or null. */
  readonly fingerprint: string | null;
}

export type SchemaResponse =
  | { readonly kind: 'schema'; readonly stored: StoredSchema }
  /** The cached schema is still current. */
  | { readonly kind: 'same' }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'unusable'; readonly reason: string };

export interface StoredSchema {
  readonly content: SchemaVersion;
  /** In dependency order. */
  readonly dependencies: readonly Dependency[];
  /** Changes whenever the schema or a dependency does. */
  readonly fingerprint: string;
  readonly textBytes: number;
}

/** A request is not retried, because a thread that has just restarted has not read the schemas yet. */
export const schemaService: Service<SchemaRequest, SchemaResponse> = {
  name: 'schema',
  timeoutMs: payloadLimits.responseMs,
};

/** Serves schemas to this process's background threads, which validate records against them. */
export function serveSchemas(address: string, state: RegistryState): Disposable {
  return serveAll(address, (link) =>
    link.serve(schemaService, (request, reply) => reply(null, responseTo(state, request))),
  );
}

function responseTo(state: RegistryState, { subject, schema, fingerprint }: SchemaRequest): SchemaResponse {
  const content = state
    .versions(subject)
    .findLast(
      (each) => !each.deleted && (typeof schema === 'number' ? each.id === schema : digestOf(each).equals(schema)),
    );
  if (content === undefined) return { kind: 'unknown' };
  try {
    const stored = storedSchema(content, dependenciesOf(state, content, subject));
    return stored.fingerprint === fingerprint ? { kind: 'same' } : { kind: 'schema', stored };
  } catch (error) {
    if (!(error instanceof InvalidSchema)) throw error;
    return { kind: 'unusable', reason: error.message };
  }
}

function storedSchema(content: SchemaVersion, dependencies: readonly Dependency[]): StoredSchema {
  const hash = createHash('md5').update(digestOf(content));
  let textBytes = Buffer.byteLength(content.schema);
  for (const dependency of dependencies) {
    textBytes += Buffer.byteLength(dependency.schema);
    if (textBytes > payloadLimits.textBytes)
      throw new InvalidSchema(`with its references it has more than ${payloadLimits.textBytes} bytes`);
    hash.update(dependency.name).update(digestOf(dependency));
  }
  return { content, dependencies, fingerprint: hash.digest('hex'), textBytes };
}
