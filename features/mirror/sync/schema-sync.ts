/**
 * The task that copies schemas. It writes directly to the schema topic with the gateways' single-writer protocol, so it
 * needs no gateway on this node and can coexist with running ones.
 */
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { mirrorNameKey } from '#engine/base/mirror.ts';
import { KafkaSchemaLog } from '../../common/schemas/schema-log.ts';
import { RegistryState } from '../../common/schemas/state.ts';
import { encodeRecord, type StoredRecord } from '../../common/schemas/stored-records.ts';
import { namesText } from '../../common/text/names-text.ts';
import type { Findings } from './findings.ts';
import { RegistryClient } from './registry-client.ts';
import { subjectsWithReachableIds } from './schema-ids.ts';
import { planSchemas } from './schema-plan.ts';
import { type RegistryContent, SourceSchemas } from './source-schemas.ts';
import { listSource } from './source-topics.ts';
import { FatalSyncError, type SyncContext } from './sync-context.ts';

/** Half of the default of `max.message.bytes`. */
const maxBatchBytes = 512 * 1024;

export class SchemaSync {
  private readonly context: SyncContext;
  private readonly source = new SourceSchemas();
  private readonly state = new RegistryState();
  private readonly log: KafkaSchemaLog;

  constructor(context: SyncContext) {
    const { name: mirror, logger } = context.options;
    const client = async () => context.local;
    this.context = context;
    this.log = new KafkaSchemaLog({
      client,
      writer: client,
      state: this.state,
      topic: { name: schemasTopic, replicationFactor: 3 },
      passedOver: (offset, reason) =>
        logger.warn({ mirror, offset, reason }, 'a record of the schema topic is invalid'),
    });
  }

  async run(findings: Findings): Promise<void> {
    const { context } = this;
    const { topics, properties } = context.options;
    await listSource(context, []);
    if (context.ownTopics().has(schemasTopic)) {
      findings.skip(`The source's registry is not read, because the topic ${schemasTopic} is mirrored.`);
      return;
    }
    const owner = topics().get(schemasTopic)?.configs.get(mirrorNameKey);
    if (owner !== undefined) throw new FatalSyncError(`the topic ${schemasTopic} belongs to mirror ${owner}`);
    using registry = await RegistryClient.open(context.definition.schemaRegistryUrl!, properties, context.signal);
    const content = await this.source.read(registry, findings);
    await this.write(content);
    const { conflicts, diverged } = planSchemas(this.state, content);
    for (const [{ subject, version }, reason] of conflicts) {
      findings.refuse(`Version ${version} of subject ${subject} is not copied, because ${reason}.`);
    }
    if (diverged.size > 0) {
      findings.skip(
        `Both clusters have registered versions in ${namesText([...diverged].sort())}. The source's new versions are soft-deleted here, so only their IDs can be used.`,
      );
    }
    const endangered = subjectsWithReachableIds(this.state, content);
    if (endangered.length > 0) {
      findings.skip(
        `The source may assign the schema IDs of ${namesText(endangered)} to other schemas. Delete these subjects here permanently, and register them again.`,
      );
    }
    findings.count = content.versions.length - conflicts.size;
  }

  close(): Promise<void> {
    return this.log[Symbol.asyncDispose]();
  }

  private async write(content: RegistryContent): Promise<void> {
    await this.log.ready();
    // Each batch is planned after this task has become the writer, so it sees all schemas that gateways have
    // registered.
    for (let isDone = planSchemas(this.state, content).records.length === 0; !isDone; ) {
      isDone = await this.log.write(() => {
        const { records } = planSchemas(this.state, content);
        const batch = firstBatch(records);
        return { records: batch, response: batch.length === records.length };
      });
    }
  }
}

function firstBatch(records: readonly StoredRecord[]): readonly StoredRecord[] {
  let bytes = 0;
  const end = records.findIndex((record) => {
    const { key, value } = encodeRecord(record);
    bytes += Buffer.byteLength(key) + Buffer.byteLength(value ?? '');
    return bytes > maxBatchBytes;
  });
  return end < 0 ? records : records.slice(0, Math.max(1, end));
}
