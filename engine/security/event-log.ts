import { BoundedLog, type BoundedLogOptions } from '../base/bounded-log.ts';
import { type Logger, loggerOf } from '../base/logger.ts';
import { constantOf } from './acl-codes.ts';
import type { AuditedDecision } from './authorizer.ts';
import type { Identity } from './identity.ts';
import { principalText } from './principal.ts';

/** The message and the fields of a line. The fields are computed only if it is written, and never hold a secret. */
export type AdminChange = readonly [message: string, fields: () => object];

/** One thread's lines about who changed what, who was denied what, and why records were removed. */
export class EventLog {
  private readonly changes: BoundedLog;
  private readonly denials: BoundedLog;
  private readonly removals: BoundedLog;
  /** The denials that were written in `deniedMinute`, by the resource's name. */
  private readonly writtenDenials = new Map<string, AuditedDecision[]>();
  private deniedMinute = 0;

  constructor(logger: Logger, afterMinute: BoundedLogOptions['afterMinute']) {
    const bounded = (name: Parameters<typeof loggerOf>[1], maxLinesPerMinute: number) =>
      new BoundedLog({ logger: loggerOf(logger, name), maxLinesPerMinute, afterMinute });
    this.changes = bounded('millrace.admin', 1000);
    this.denials = bounded('kafka.authorizer.logger', 100);
    this.removals = bounded('org.apache.kafka.storage.internals.log', 1000);
  }

  /** `identity` is null for a change that this node has requested itself. */
  changed(identity: Identity | null, changes: Iterable<AdminChange>, more?: object): void {
    const principal = identity === null ? 'this node' : principalText(identity.principal);
    for (const [message, fields] of changes) {
      if (!this.changes.admits(message, principal)) continue;
      this.changes.write({ ...fields(), principal, ...(identity && { client: identity.host }), ...more }, message);
    }
  }

  /** The message begins as Apache Kafka's does, because alerts match it. */
  denied(decision: AuditedDecision): void {
    const { denials, writtenDenials } = this;
    const { principal, host, operation, resource, name } = decision;
    if (this.deniedMinute !== denials.minute) writtenDenials.clear();
    this.deniedMinute = denials.minute;
    const earlier = writtenDenials.get(name);
    if (!denials.admits('a request was denied', principal, earlier !== undefined && repeats(decision, earlier))) return;
    // A name that is too long for a topic is not kept, which bounds the memory.
    if (name.length < 250) writtenDenials.set(name, [...(earlier ?? []), decision]);
    const message =
      `Principal = ${principal} is Denied operation = ${constantOf(operation)} from host = ${host} ` +
      `on resource = ${resource}:LITERAL:${name}`;
    // In the text format, a line break in a client's names would begin a line of the client's choice.
    denials.write({ principal, client: host, operation, resource, name }, message.replaceAll('\n', '\\n'));
  }

  segmentsDeleted(partition: string, segments: number, log: { deletionReason: string; logStartOffset: number }): void {
    const { deletionReason: reason, logStartOffset } = log;
    const message = 'segments were deleted by retention';
    if (this.removals.admits(message, reason))
      this.removals.write({ partition, segments, reason, logStartOffset }, message);
  }

  close(): void {
    for (const log of [this.changes, this.denials, this.removals]) log.endMinute();
  }
}

function repeats({ principal, host, operation, resource }: AuditedDecision, earlier: AuditedDecision[]): boolean {
  return earlier.some(
    (one) =>
      one.principal === principal && one.operation === operation && one.resource === resource && one.host === host,
  );
}
