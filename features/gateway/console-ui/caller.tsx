import { type ComponentChildren, createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { relativeUrl } from './addresses.ts';
import { callApi } from './api.ts';
import { useAction } from './data.ts';
import { type AclOperation, useDenial } from './page-access.tsx';
import { Problem } from './parts.tsx';

export interface Caller {
  /** Null if callers do not authenticate. */
  readonly name: string | null;
  /** Whether the gateway accepts changes from this caller. The brokers may still deny them. */
  readonly mayChange: boolean;
  /** How to end the session; null if there is none. */
  readonly logsOut: 'open-id' | 'basic' | null;
}

export const anybody: Caller = { name: null, mayChange: true, logsOut: null };
export const CallerContext = createContext(anybody);

interface WriteControlsProps {
  readonly needs?: AclOperation;
  /** A reason from `useDenialsOn`, which disables the controls too. */
  readonly denial?: string | undefined;
  readonly children: ComponentChildren;
}

/** Controls that change something. Read-only callers do not see them, and they are disabled without the ACL in `needs`. */
export function WriteControls({ needs, denial: otherDenial, children }: WriteControlsProps) {
  const denial = useDenial(needs) ?? otherDenial;
  if (!useContext(CallerContext).mayChange) return null;
  if (denial === undefined) return children;
  return (
    <fieldset class="denied" disabled title={denial}>
      <p class="soft">{denial}</p>
      {children}
    </fieldset>
  );
}

/** Hides the `WriteControls` within it if `isReadOnly`. */
export function ReadOnly({
  isReadOnly,
  children,
}: {
  readonly isReadOnly: boolean;
  readonly children: ComponentChildren;
}) {
  const caller = useContext(CallerContext);
  return (
    <CallerContext.Provider value={isReadOnly ? { ...caller, mayChange: false } : caller}>
      {children}
    </CallerContext.Provider>
  );
}

/** Shows the authenticated user. */
export function User() {
  const { name, mayChange, logsOut } = useContext(CallerContext);
  const [problem, run, isBusy] = useAction();
  const logOut = () => run(logsOut === 'open-id' ? endSession : forgetPassword);
  if (name === null && mayChange) return null;
  return (
    <div class="user">
      <span class="name">{name}</span>
      {!mayChange && <p class="soft">You have read-only access.</p>}
      {logsOut !== null && (
        <button type="button" disabled={isBusy} onClick={logOut}>
          Log out
        </button>
      )}
      <Problem text={problem} />
    </div>
  );
}

async function endSession(): Promise<void> {
  const { url } = await callApi<{ url: string | null }>('/log-out', 'POST');
  location.assign(url ?? relativeUrl('/'));
}

/** Browsers cache the password, and honour a request to clear it only in a secure context. */
async function forgetPassword(): Promise<void> {
  if (!isSecureContext) throw new Error('Close the browser to clear your password.');
  await callApi('/console/api/log-out', 'POST');
  location.reload();
}
