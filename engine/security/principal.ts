/** An authenticated user, or `anonymous`. Access control lists and quotas name principals. */
export interface Principal {
  /** `User`, except for principals of other software. */
  readonly type: string;
  readonly name: string;
  /** The client authenticated with a delegation token, so it cannot get further tokens. */
  readonly fromToken: boolean;
}

/** Every client of a listener without authentication. */
export const anonymous: Principal = { type: 'User', name: 'ANONYMOUS', fromToken: false };

/** `User:name`, as in access control lists and configuration. */
export function principalText({ type, name }: Principal): string {
  return `${type}:${name}`;
}
