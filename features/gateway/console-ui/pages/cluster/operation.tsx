/** Shared components for pages that start an operation under the cluster's lease. */
import type { ComponentChildren } from 'preact';
import { confirmAction } from '../../agreement.tsx';
import { callApi } from '../../api.ts';
import { ReadOnly, WriteControls } from '../../caller.tsx';
import { useAction, useData } from '../../data.ts';
import { fieldOf } from '../../forms.ts';
import { Card, Loaded, Problem, Tag, Time } from '../../parts.tsx';
import { time } from '../../texts.ts';

interface Run {
  readonly id: string;
  readonly title: string;
  readonly user: string | null;
  readonly startedAtMs: number;
  readonly state: keyof typeof stateKinds;
  readonly lines: readonly { readonly atMs: number; readonly text: string }[];
  readonly problem: string | null;
}

interface OperationState {
  readonly run: Run | null;
  readonly mayAlter: boolean;
  readonly lease?: { readonly command: string; readonly host: string; readonly isExpired: boolean } | null;
}

export interface Operation {
  /** An operation of this gateway is running. */
  readonly isActive: boolean;
  /** Changes when an operation begins or ends. */
  readonly stage: string;
  readonly start: (address: string, method: string, body?: object) => Promise<void>;
}

const stateKinds = { running: 'warn', stopping: 'warn', done: 'good', stopped: 'plain', failed: 'bad' } as const;
const isActive = (run: Run | null): boolean => run?.state === 'running' || run?.state === 'stopping';

/** Shows the current operation above the children, and hides their controls from users who cannot alter the cluster. */
export function WithOperation({ children }: { readonly children: (operation: Operation) => ComponentChildren }) {
  const data = useData(() => callApi<OperationState>('/console/api/operation'), [], 1000);
  const start: Operation['start'] = async (address, method, body) => {
    await callApi(address, method, body);
    data.reload();
    scrollTo({ top: 0 });
  };
  return (
    <Loaded data={data}>
      {({ run, mayAlter, lease }) => (
        <ReadOnly isReadOnly={!mayAlter}>
          {lease?.isExpired === false && !isActive(run) && (
            <p class="notice" role="status">
              <code>millrace {lease.command}</code> on {lease.host} holds the cluster’s lease. No other operation can
              start until it ends.
            </p>
          )}
          {run !== null && <RunCard key={run.id} run={run} />}
          {children({ isActive: isActive(run), stage: `${run?.id} ${run?.state}`, start })}
          {!mayAlter && <p class="soft">Changes on this page need Alter on the cluster.</p>}
        </ReadOnly>
      )}
    </Loaded>
  );
}

function RunCard({ run }: { readonly run: Run }) {
  const { id, title, user, startedAtMs, state, lines } = run;
  const [problem, act, isBusy] = useAction();
  const stop = () =>
    act(async () => {
      const children = (
        <p>
          Its unfinished reassignments are cancelled, and its throttle is removed. Completed reassignments and any
          cordon remain.
        </p>
      );
      if (await confirmAction({ title: `Stop the operation “${title}”?`, action: 'Stop it', children }))
        await callApi(`/console/api/operation?id=${id}`, 'DELETE');
    });
  return (
    <Card>
      <div class="run">
        <h3>
          {isActive(run) ? 'Operation' : 'Last operation'}: {title} <Tag kind={stateKinds[state]}>{state}</Tag>
        </h3>
        <WriteControls needs="Alter">
          {state === 'running' && (
            <button type="button" class="danger" disabled={isBusy} onClick={stop}>
              Stop
            </button>
          )}
        </WriteControls>
      </div>
      <Problem text={problem || (state === 'failed' ? run.problem! : '')} />
      <details open={isActive(run)}>
        <summary class="soft">
          Started <Time ms={startedAtMs} />
          {user !== null && ` by ${user}`}
        </summary>
        <div class="log" role="log">
          <pre>{lines.map(({ atMs, text }) => `${time(atMs).slice(11, 19)}  ${text}`).join('\n') || 'Starting…'}</pre>
        </div>
      </details>
    </Card>
  );
}

/** Fields for the corresponding CLI flags, with the same defaults. `moveFlags` reads them. */
export function MoveFields() {
  return (
    <>
      <label>
        Throttle (MB/s)
        <input name="throttle" type="number" min="0.001" max="1000000" step="any" defaultValue="50" required />
      </label>
      <label>
        Sample traffic (s)
        <input name="sample" type="number" min="0" max="60" defaultValue="10" required />
      </label>
    </>
  );
}

export function moveFlags(form: HTMLFormElement) {
  return { throttle: Math.round(1e6 * Number(fieldOf(form, 'throttle'))), sample: Number(fieldOf(form, 'sample')) };
}
