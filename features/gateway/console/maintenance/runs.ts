/** Operations that outlast their request. They hold the cluster's lease, and run with their caller's permissions. */
import { randomUUID } from 'node:crypto';
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { LiveCluster } from '../../../balance/live-cluster.ts';
import { NodeOperation } from '../../../balance/nodes/node-operation.ts';
import { CommandError } from '../../../common/command-error.ts';
import { HttpError } from '../../../common/http-error.ts';
import { clusterLease } from '../../../common/lease/cluster-lease.ts';
import { thisProcess } from '../../../common/lease/holder.ts';
import { pause } from '../../../common/pause.ts';

const maxLines = 500;
/** How long shutdown waits for a run to cancel its reassignments. The next run cleans up the rest. */
const tidyUpMs = 5000;

export interface RunReport {
  readonly id: string;
  /** `drain broker 2` */
  readonly title: string;
  readonly user: string | null;
  readonly startedAtMs: number;
  state: 'running' | 'stopping' | 'done' | 'stopped' | 'failed';
  /** The last lines that the command would print. */
  readonly lines: { readonly atMs: number; readonly text: string }[];
  problem: string | null;
}

/** A connection with the caller's credentials. */
export interface RunClient {
  readonly client: Client;
  /** Switches to the current request's credentials. */
  renew(): void;
}

interface Run {
  readonly report: RunReport;
  readonly stop: AbortController;
  readonly clients: RunClient[];
}

/** One run at a time. The last one's report stays until the next begins. */
export class MaintenanceRuns implements AsyncDisposable {
  private readonly connect: () => Promise<RunClient>;
  private readonly onError: (error: unknown) => void;
  private run: Run | null = null;
  private ended: Promise<void> = Promise.resolve();

  constructor(connect: () => Promise<RunClient>, failed: (error: unknown) => void) {
    this.connect = connect;
    this.onError = failed;
  }

  /** A run may outlast its initial token, so each request by its user renews the token. */
  reportFor(user: string | null): RunReport | null {
    if (this.run?.report.user === user) for (const each of this.run.clients) each.renew();
    return this.run?.report ?? null;
  }

  /** Throws HttpError while another run is active. */
  start(title: string, user: string | null, steps: (work: NodeOperation) => Promise<void>): RunReport {
    const last = this.run?.report;
    if (last?.state === 'running' || last?.state === 'stopping')
      throw new HttpError(409, `Another operation is running (${last.title}). Wait until it has ended, or stop it.`);
    const startedAtMs = Date.now();
    const report: RunReport = {
      id: randomUUID(),
      title,
      user,
      startedAtMs,
      state: 'running',
      lines: [],
      problem: null,
    };
    this.run = { report, stop: new AbortController(), clients: [] };
    this.ended = this.execute(this.run, steps);
    return report;
  }

  /**
   * Stops a run, like Ctrl-C in a command. The ID keeps a late request from stopping the next run. Throws HttpError.
   */
  stop(id: string): void {
    if (this.run?.report.id !== id) throw new HttpError(404, 'This gateway has no such operation.');
    if (this.run.report.state === 'running') this.run.report.state = 'stopping';
    this.run.stop.abort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.run === null) return;
    this.stop(this.run.report.id);
    const waited = new AbortController();
    await Promise.race([this.ended, pause(tidyUpMs, waited.signal)]);
    waited.abort();
    await closeClients(this.run);
  }

  private async execute(run: Run, steps: (work: NodeOperation) => Promise<void>): Promise<void> {
    const { report, clients } = run;
    const { signal } = run.stop;
    const say = (text: string): void => {
      if (report.lines.push({ atMs: Date.now(), text }) > maxLines) report.lines.shift();
    };
    try {
      // The lease has its own client, so that renewals never queue behind slow requests.
      // Both connect while the request is open, because only then is its session counted as in use.
      const connecting = [this.connect(), this.connect()].map(async (each) => clients.push(await each));
      await Promise.allSettled(connecting);
      await Promise.all(connecting);
      const [{ client }, { client: leaseClient }] = clients;
      const holder = thisProcess(`console: ${report.title}`);
      const cluster = new LiveCluster(client, signal, clusterLease(leaseClient, { holder, waitMs: null, signal, say }));
      await cluster.withLease(() => steps(new NodeOperation(client, cluster, {}, say, signal)));
      report.state = 'done';
    } catch (error) {
      const isExpected = error instanceof CommandError || error instanceof HttpError || isError(error);
      if (!isExpected) this.onError(error);
      report.problem = isExpected ? error.message : "An internal error occurred. The gateway's log has the details.";
      report.state = signal.aborted ? 'stopped' : 'failed';
    }
    await closeClients(run).catch(this.onError);
  }
}

async function closeClients({ clients }: Run): Promise<void> {
  await Promise.all(clients.splice(0).map(({ client }) => client.close()));
}
