/** One node of a cluster under test, across restarts. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import type { LocalNode } from '#features/common/local-cluster/layout.ts';
import { killOnExit } from '../support/nodes/run-command.ts';

export type Program = 'millrace' | 'apache';

export class NodeProcess {
  readonly nodeId: number;
  readonly program: Program;
  readonly isBroker: boolean;
  readonly isController: boolean;
  /** The broker's client port. */
  readonly port: number;
  /** The file with the node's output across all restarts. */
  readonly output: string;
  lives = 0;
  /** Whether the harness has stopped the node, so that its exit is not a failure. */
  isExpectedToEnd = true;
  #command: readonly string[];
  #child: ChildProcess | undefined;
  #ended: Promise<void> = Promise.resolve();

  constructor(node: LocalNode, program: Program, output: string, command: readonly string[]) {
    this.nodeId = node.nodeId;
    this.program = program;
    this.isBroker = node.isBroker;
    this.isController = node.isController;
    this.port = node.port;
    this.output = output;
    this.#command = command;
  }

  get isRunning(): boolean {
    return this.#child !== undefined && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  get pid(): number | undefined {
    return this.isRunning ? this.#child?.pid : undefined;
  }

  /** Whether the node has exited unexpectedly. */
  get hasDied(): boolean {
    return !this.isExpectedToEnd && !this.isRunning;
  }

  start(): void {
    if (this.isRunning) return;
    const output = openSync(this.output, 'a');
    const child = spawn(this.#command[0], this.#command.slice(1), { stdio: ['ignore', output, output] });
    closeSync(output);
    killOnExit(child);
    this.#child = child;
    this.#ended = new Promise((resolve) => child.once('exit', () => resolve()));
    this.isExpectedToEnd = false;
    this.lives += 1;
  }

  /** Sends SIGKILL, which also terminates a paused node. */
  async kill(): Promise<void> {
    this.isExpectedToEnd = true;
    this.#child?.kill('SIGKILL');
    await this.#ended;
  }

  /** Sends SIGTERM. Returns false if the node had to be killed after `timeoutMs`. */
  async stop(timeoutMs: number): Promise<boolean> {
    this.isExpectedToEnd = true;
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      this.#child?.kill('SIGKILL');
    }, timeoutMs);
    this.#child?.kill('SIGTERM');
    await this.#ended;
    clearTimeout(timer);
    return !isLate;
  }

  pause(): void {
    this.#child?.kill('SIGSTOP');
  }

  resume(): void {
    this.#child?.kill('SIGCONT');
  }

  /** Returns the tail of the node's output. */
  tail(characters = 2000): string {
    return readFileSync(this.output, 'utf8').slice(-characters);
  }
}
