import type { TokenClaims } from './identity.ts';
import type { OpenIdSettings } from './open-id/provider.ts';

/** The gateway's access control and audit settings. */
export interface AccessSettings {
  readonly openId: OpenIdSettings | null;
  readonly claims: TokenClaims;
  /** See `Editors`. */
  readonly editors: string;
  /** Whether the ACLs of each subject's topic apply, and not only those of the schema topic. */
  readonly hasSubjectAcls: boolean;
  /** Where browsers reach the console, if a proxy in front changes the address; otherwise null. */
  readonly publicUrl: string | null;
  /** The audit log file, with a line per change, or null. */
  readonly auditLog: string | null;
}

/** @param text the value of a key in the configuration of a node or of `millrace gateway`; null if it is not set. */
export function accessSettings(text: (key: string) => string | null): AccessSettings {
  const orNull = (key: string): string | null => text(key) || null;
  const issuer = orNull('millrace.http.openid.issuer');
  return {
    openId:
      issuer === null
        ? null
        : {
            issuer,
            clientId: text('millrace.http.openid.client.id') ?? '',
            clientSecret: orNull('millrace.http.openid.client.secret'),
            scope: orNull('millrace.http.openid.scope') ?? 'openid',
          },
    claims: {
      name: orNull('sasl.oauthbearer.sub.claim.name') ?? 'sub',
      groups: orNull('millrace.http.openid.groups.claim') ?? 'groups',
    },
    editors: text('millrace.http.editors') ?? '',
    hasSubjectAcls: text('millrace.schema.subject.acls.enable')?.trim().toLowerCase() === 'true',
    publicUrl: orNull('millrace.http.public.url'),
    auditLog: orNull('millrace.audit.log'),
  };
}
