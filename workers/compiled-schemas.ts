import { payloadLimits } from '#engine/base/payload-limits.ts';
import type { SchemaIds, SchemaName } from '#engine/base/schema-ids.ts';
import { type ChannelLink, linkToServer } from '#engine/io/channel-link.ts';
import { runWithTimeout } from '#engine/io/time-limit.ts';
import { describeSchema } from '#engine/protocol/records/schema-reference.ts';
import { compileValidator } from '#features/gateway/payload-checks/compile.ts';
import {
  type SchemaRequest,
  type SchemaResponse,
  type StoredSchema,
  schemaService,
} from '#features/gateway/payload-checks/schema-responses.ts';
import type { PayloadValidator } from '#features/gateway/payload-checks/schema-violation.ts';

export interface CompiledSchema {
  readonly findMisfit: PayloadValidator;
  readonly fingerprint: string | null;
  readonly textBytes: number;
}

interface CachedSchema extends CompiledSchema {
  /** The registry's change count for which this entry is known to be valid. */
  readonly change: number;
}

/** An LRU cache of the schemas that this thread has compiled. */
export class CompiledSchemas {
  private server: { readonly address: string; readonly link: ChannelLink } | undefined;
  private readonly cache = new Map<string, CachedSchema>();
  private cachedTextBytes = 0;

  /**
   * `unknown`: the subject has no such schema any more. `no-response`: the thread that reads schemas does not respond.
   */
  async find(ids: SchemaIds, subject: string, schema: SchemaName): Promise<CompiledSchema | 'unknown' | 'no-response'> {
    const key = `${subject} ${describeSchema(schema)}`;
    const { change, known } = { change: ids.changes, known: this.cache.get(key) };
    if (known?.change === change) {
      this.addToCache(key, known);
      return known;
    }
    const response = await this.requestSchema(ids, { subject, schema, fingerprint: known?.fingerprint ?? null });
    if (response === null) return 'no-response';
    if (response.kind === 'unknown') {
      this.forget(key);
      return 'unknown';
    }
    const compiled = response.kind === 'same' ? known! : compile(response);
    this.addToCache(key, { ...compiled, change });
    return compiled;
  }

  /** Resolves to null after a `LinkError`. */
  private requestSchema({ address }: SchemaIds, request: SchemaRequest): Promise<SchemaResponse | null> {
    if (this.server?.address !== address) {
      this.server?.link[Symbol.dispose]();
      this.server = { address, link: linkToServer(address) };
    }
    const { link } = this.server;
    return new Promise((resolve) => link.ask(schemaService, request, (_error, response) => resolve(response ?? null)));
  }

  private addToCache(key: string, schema: CachedSchema): void {
    this.forget(key);
    this.cache.set(key, schema);
    this.cachedTextBytes += schema.textBytes;
    const isFull = (): boolean =>
      this.cache.size > payloadLimits.keptSchemas || this.cachedTextBytes > payloadLimits.keptTextBytes;
    for (const oldest of this.cache.keys()) {
      if (!isFull()) break;
      this.forget(oldest);
    }
  }

  private forget(key: string): void {
    this.cachedTextBytes -= this.cache.get(key)?.textBytes ?? 0;
    this.cache.delete(key);
  }
}

/** An unusable schema rejects every value, giving the reason. */
function compile(response: Extract<SchemaResponse, { kind: 'schema' | 'unusable' }>): CompiledSchema {
  if (response.kind === 'unusable') return unusable(response.reason, null);
  const { content, dependencies, fingerprint, textBytes } = response.stored;
  let findMisfit: PayloadValidator | undefined;
  try {
    if (!runWithTimeout(payloadLimits.compileMs, () => (findMisfit = compileValidator(content, dependencies))))
      return unusable('it takes too long to read', response.stored);
  } catch (error) {
    return unusable((error as Error).message, response.stored);
  }
  return { findMisfit: findMisfit!, fingerprint, textBytes };
}

function unusable(reason: string, stored: StoredSchema | null): CompiledSchema {
  const message = `the schema cannot be used: ${reason}`;
  return { findMisfit: () => message, fingerprint: stored?.fingerprint ?? null, textBytes: stored?.textBytes ?? 0 };
}
