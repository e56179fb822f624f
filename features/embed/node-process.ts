import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clearTimeout, setTimeout } from '#client/timers.ts';
import type { EmbeddedCommand, EmbeddedReport } from '#engine/base/embedded.ts';
import { nodeProgram } from './installation.ts';

type Serving = Extract<EmbeddedReport, { kind: 'serving' }>;

/** A node failed to start. The message comes from the node. */
export class RefusedStart extends Error {
  override readonly name = 'RefusedStart';
  readonly isPortTaken: boolean;

  constructor(reason: string, isPortTaken = false) {
    super(reason);
    this.isPortTaken = isPortTaken;
  }
}

/** A node that does not exit within this time is killed. It may have many logs to close. */
const leaveTimeoutMs = 60_000;

/** Variables that test runners and coverage tools set for test processes. */
const testRunnerVariables = ['NODE_OPTIONS', 'NODE_V8_COVERAGE', 'NODE_TEST_CONTEXT'];
/** Avoids two garbage collections that would take a tenth of the startup time. */
const semiSpaceFlag = '--min-semi-space-size=16';
/** The libuv pool size: Node's own threads for files and DNS, plus some for log I/O. */
const poolThreads = '12';

function environment(): NodeJS.ProcessEnv {
  const env: NodeJS.ProcessEnv = {
    UV_THREADPOOL_SIZE: poolThreads,
    MILLRACE_LOG_FORMAT: 'text',
    NODE_COMPILE_CACHE: join(tmpdir(), 'node-compile-cache'),
    ...process.env,
    // This is the application's directory, which may have a server.log of its own.
    LOG_DIR: '',
  };
  for (const name of testRunnerVariables) delete env[name];
  return env;
}

/** A node's process. It exits whenever this process does, and does not keep it alive. */
export class NodeProcess {
  private readonly child: ChildProcess;
  private readonly exited: Promise<unknown>;
  /** The node handles one command at a time. */
  private lastCommand: Promise<unknown> = Promise.resolve();
  private isEnding = false;

  constructor() {
    this.child = spawn(process.execPath, [semiSpaceFlag, nodeProgram()], {
      env: environment(),
      // Standard output belongs to the tests.
      stdio: ['ignore', 2, 2, 'ipc'],
      // The node must survive a signal to this process group, such as Ctrl-C, to remove its data directory.
      detached: true,
      windowsHide: true,
    });
    this.exited = once(this.child, 'exit');
  }

  /** Resolves to a port that the node holds for its controller. Rejects with RefusedStart. */
  async holdPort(): Promise<number> {
    return (await this.sendCommand({ kind: 'hold' }, 'held')).port;
  }

  /** Resolves when the node is ready. Rejects with RefusedStart. */
  async start(order: Extract<EmbeddedCommand, { kind: 'start' }>): Promise<Serving> {
    const serving = this.sendCommand(order, 'serving');
    this.lastCommand = Promise.allSettled([serving]);
    const report = await serving;
    this.child.unref();
    this.child.channel?.unref();
    return report;
  }

  /** Also resolves if the node exits first. */
  async refreshFaults(): Promise<void> {
    this.lastCommand = this.lastCommand.then(async () => {
      const { child } = this;
      child.ref();
      this.send({ kind: 'refreshFaults' });
      await Promise.race([once(child, 'message'), this.exited]);
      if (!this.isEnding) child.unref();
      child.channel?.unref();
    });
    await this.lastCommand;
  }

  private async sendCommand<Kind extends EmbeddedReport['kind']>(
    order: EmbeddedCommand,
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

  /** Shuts the node down cleanly. Rejects if that fails. */
  async stop(): Promise<void> {
    if (!this.isRunning) return;
    this.expectExit();
    this.send({ kind: 'stop' });
    await this.exited;
    const { exitCode, signalCode } = this.child;
    if (exitCode !== 0) throw new Error(`the node exited with ${signalCode ?? `status ${exitCode}`}`);
  }

  async kill(): Promise<void> {
    this.expectExit();
    this.child.kill('SIGKILL');
    await this.exited;
  }

  /** Disconnects from the node, which then removes its temporary directory and exits. */
  async leave(): Promise<void> {
    this.expectExit();
    if (this.child.connected) this.child.disconnect();
    const late = setTimeout(() => this.child.kill('SIGKILL'), leaveTimeoutMs);
    await this.exited;
    clearTimeout(late);
  }

  /** Keeps this process running until the node has ended. */
  private expectExit(): void {
    this.isEnding = true;
    this.child.ref();
  }

  private send(order: EmbeddedCommand): void {
    // Send errors are ignored, because the exit event reports a dead node.
    this.child.send(order, () => {});
  }
}
