import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clearTimeout, setTimeout } from '../client/timers.ts';
import type { EmbeddedOrder, EmbeddedReport } from '../engine/base/embedded.ts';
import { nodeProgram } from './installation.ts';

type Serving = Extract<EmbeddedReport, { kind: 'serving' }>;

/** A node that did not come to serve. The message is the node's own sentence. */
export class RefusedStart extends Error {
  override readonly name = 'RefusedStart';
  readonly isPortTaken: boolean;

  constructor(reason: string, isPortTaken = false) {
    super(reason);
    this.isPortTaken = isPortTaken;
  }
}

/** A node that does not end within this time is killed. It may have many logs to close. */
const leaveTimeoutMs = 60_000;

/** What test runners and coverage tools set for processes that run tests. */
const ofTestRunners = ['NODE_OPTIONS', 'NODE_V8_COVERAGE', 'NODE_TEST_CONTEXT'];
/** V8 collects garbage twice during a start otherwise, which takes a tenth of it. */
const roomForStart = '--min-semi-space-size=16';
/** Node's own for files, names and such, and some for the log's files. */
const poolThreads = '12';

function environment(): NodeJS.ProcessEnv {
  const env: NodeJS.ProcessEnv = {
    UV_THREADPOOL_SIZE: poolThreads,
    MILLRACE_LOG_FORMAT: 'text',
    NODE_COMPILE_CACHE: join(tmpdir(), 'node-compile-cache'),
    ...process.env,
  };
  for (const name of ofTestRunners) delete env[name];
  return env;
}

/** The process of one node. It ends with this process, however that ends, and does not keep it running. */
export class NodeProcess {
  private readonly child: ChildProcess;
  private readonly exited: Promise<unknown>;
  /** The node responds to one order at a time. */
  private lastOrder: Promise<unknown> = Promise.resolve();
  private isEnding = false;

  constructor() {
    this.child = spawn(process.execPath, [roomForStart, nodeProgram()], {
      env: environment(),
      // Standard output belongs to the tests.
      stdio: ['ignore', 2, 2, 'ipc'],
      // What kills this process with all its group, as Ctrl-C does, leaves the node alive to remove its home.
      detached: true,
      windowsHide: true,
    });
    this.exited = once(this.child, 'exit');
  }

  /** Resolves to a port that the node holds for its controller. Rejects with RefusedStart. */
  async holdPort(): Promise<number> {
    return (await this.order({ kind: 'hold' }, 'held')).port;
  }

  /** Resolves when the node serves. Rejects with RefusedStart. */
  async start(order: Extract<EmbeddedOrder, { kind: 'start' }>): Promise<Serving> {
    const serving = this.order(order, 'serving');
    this.lastOrder = Promise.allSettled([serving]);
    const report = await serving;
    this.child.unref();
    this.child.channel?.unref();
    return report;
  }

  /** Also resolves if the node ends meanwhile. */
  async refreshFaults(): Promise<void> {
    this.lastOrder = this.lastOrder.then(async () => {
      const { child } = this;
      child.ref();
      this.send({ kind: 'refreshFaults' });
      await Promise.race([once(child, 'message'), this.exited]);
      if (!this.isEnding) child.unref();
      child.channel?.unref();
    });
    await this.lastOrder;
  }

  private async order<Kind extends EmbeddedReport['kind']>(
    order: EmbeddedOrder,
    response: Kind,
  ): Promise<Extract<EmbeddedReport, { kind: Kind }>> {
    const { child } = this;
    this.send(order);
    const ended = this.exited.then(() => {
      throw new RefusedStart(
        `the node exited with ${child.signalCode ?? `status ${child.exitCode}`} before it was ready`,
      );
    });
    const [report] = (await Promise.race([once(child, 'message'), ended])) as [EmbeddedReport];
    if (report.kind === 'refused') throw new RefusedStart(report.reason, report.isPortTaken);
    if (report.kind !== response) throw new Error(`the node sent ${report.kind} instead of ${response}`);
    return report as Extract<EmbeddedReport, { kind: Kind }>;
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** Closes the node's files properly. Rejects if that fails. */
  async stop(): Promise<void> {
    if (!this.isRunning) return;
    this.expectEnd();
    this.send({ kind: 'stop' });
    await this.exited;
    const { exitCode, signalCode } = this.child;
    if (exitCode !== 0) throw new Error(`the node exited with ${signalCode ?? `status ${exitCode}`}`);
  }

  async kill(): Promise<void> {
    this.expectEnd();
    this.child.kill('SIGKILL');
    await this.exited;
  }

  /** The node notices that it is not needed any more: it removes its home and ends. */
  async leave(): Promise<void> {
    this.expectEnd();
    if (this.child.connected) this.child.disconnect();
    const late = setTimeout(() => this.child.kill('SIGKILL'), leaveTimeoutMs);
    await this.exited;
    clearTimeout(late);
  }

  /** Keeps this process running until the node has ended. */
  private expectEnd(): void {
    this.isEnding = true;
    this.child.ref();
  }

  private send(order: EmbeddedOrder): void {
    // A node that ended meanwhile is noticed by its exit.
    this.child.send(order, () => {});
  }
}
