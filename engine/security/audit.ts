import type { ConfigValues } from '../metadata/config/values.ts';
import type { AuditedDecision } from './authorizer.ts';
import type { EventLog } from './event-log.ts';

/** Opens a log of JSON lines. */
export type OpenLog = (path: string) => (facts: object) => void;

/** Writes denials to the node's log, and decisions to the audit log if one is configured. */
export function auditOf(
  values: ConfigValues,
  open: OpenLog | undefined,
  events: EventLog | undefined,
): (decision: AuditedDecision) => void {
  const path = values.text('millrace.audit.log');
  const write = path === '' ? undefined : open?.(path);
  const withAllowed = values.boolean('millrace.audit.allowed');
  return (decision) => {
    const { principal, host, operation, resource, name, isAllowed } = decision;
    if (!isAllowed) events?.denied(decision);
    if (!isAllowed || withAllowed) write?.({ principal, host, operation, resource, name, allowed: isAllowed });
  };
}
