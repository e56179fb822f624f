import { addressText } from '#client/addresses.ts';
import type { Uuid } from '#engine/base/brands.ts';
import { NodeProcess } from './node-process.ts';
import type { NodeLayout } from './properties.ts';
import type { ClusterNode, LogLevel } from './types.ts';

export interface MemberOptions {
  readonly place: NodeLayout;
  /** The client port. Unless specified, it is 0 until the first start. */
  readonly port: number;
  /** Builds the properties for a given client port. */
  propertiesOn(port: number): Readonly<Record<string, string>>;
  readonly newClusterId: string | null;
  readonly logLevel: LogLevel;
  /** The directory that the node removes when this process exits. */
  readonly home: string | null;
  /** The path of the `FaultDirectory`. */
  readonly faults: string;
  /** Called when the node starts or exits. */
  changed(): void;
}

/** A cluster node across restarts, each of which is a new process. */
export class Member implements ClusterNode {
  readonly id: number;
  port: number;
  address = '';
  clusterId = '';
  private readonly options: MemberOptions;
  private process: NodeProcess | undefined;
  /** Whether the process is running and waiting for the start message. */
  private isPrepared = false;

  constructor(options: MemberOptions) {
    this.options = options;
    this.id = options.place.id;
    this.port = options.port;
  }

  get isRunning(): boolean {
    return this.process?.isRunning === true;
  }

  get pid(): number | undefined {
    return this.isRunning ? this.process?.pid : undefined;
  }

  /** Reserves the controller port before a cluster's first start, because the nodes must know each other's. */
  async holdControllerPort(): Promise<void> {
    this.process = new NodeProcess();
    this.options.place.controllerPort = await this.process.holdPort();
    this.isPrepared = true;
  }

  /** Rejects with RefusedStart. */
  async start(): Promise<void> {
    if (this.isRunning && !this.isPrepared) throw new Error(`node ${this.id} is running`);
    const { newClusterId, logLevel, home, faults } = this.options;
    const properties = this.options.propertiesOn(this.port);
    if (!this.isPrepared || this.process === undefined) this.process = new NodeProcess();
    this.isPrepared = false;
    const { host, port, clusterId } = await this.process.start({
      kind: 'start',
      properties,
      newClusterId: newClusterId as Uuid | null,
      logLevel,
      home,
      faults,
    });
    this.port = port;
    this.address = addressText({ host, port });
    this.clusterId = clusterId;
    this.options.changed();
  }

  async stop(): Promise<void> {
    await this.process?.stop();
    this.options.changed();
  }

  async kill(): Promise<void> {
    await this.process?.kill();
    this.options.changed();
  }

  /** Resolves when the node has applied the clock and isolation. A stopped node applies them at startup. */
  async refreshFaults(): Promise<void> {
    if (this.isRunning && !this.isPrepared) await this.process?.refreshFaults();
  }

  /** Stops the node permanently. Temporary data is deleted, and persistent data is closed cleanly. */
  async leave(): Promise<void> {
    await this.process?.leave();
  }
}
