/** One node of a cluster under test, across restarts. */
import { appendFileSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { NodeChild } from '#features/common/local-cluster/node-child.ts';
import type { PreparedNode } from '#features/common/local-cluster/prepare.ts';
import { apacheKafkaClasspath, javaFlags } from '../support/apache/apache-kafka.ts';

export type Program = 'millrace' | 'apache';

const apacheHeapMb = 256;
const tailCharacters = 2000;

export class ChaosNode {
  readonly layout: PreparedNode;
  readonly program: Program;
  /** Whether the harness has stopped the node, so that its exit is not a failure. */
  isExpectedToEnd = true;
  /** The file with the node's output across all restarts. */
  readonly #output: string;
  readonly #onProcessChange: () => void;
  #child: NodeChild | undefined;

  constructor(layout: PreparedNode, program: Program, onProcessChange: () => void) {
    this.layout = layout;
    this.program = program;
    this.#output = join(dirname(layout.file), `node-${layout.nodeId}.out`);
    this.#onProcessChange = onProcessChange;
  }

  get nodeId(): number {
    return this.layout.nodeId;
  }

  get isRunning(): boolean {
    return this.#child?.isRunning === true;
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
    const events = { line: (text: string) => appendFileSync(this.#output, `${text}\n`), ended: this.#onProcessChange };
    this.#child = new NodeChild([...commandOf(this.program), this.layout.file], events);
    this.isExpectedToEnd = false;
    this.#onProcessChange();
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.signal(signal);
  }

  /** Sends SIGKILL, which also terminates a paused node. */
  async kill(): Promise<void> {
    await this.#end('SIGKILL');
  }

  /** Sends SIGTERM. Returns false if the node had to be killed after `timeoutMs`. */
  async stop(timeoutMs: number): Promise<boolean> {
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      this.signal('SIGKILL');
    }, timeoutMs);
    await this.#end('SIGTERM');
    clearTimeout(timer);
    return !isLate;
  }

  /** Returns the tail of the node's output. */
  tail(): string {
    return readFileSync(this.#output, { encoding: 'utf8', flag: 'a+' }).slice(-tailCharacters);
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    this.isExpectedToEnd = true;
    this.signal(signal);
    await this.#child?.ended;
  }
}

function commandOf(program: Program): string[] {
  if (program === 'millrace') return [process.execPath, join(import.meta.dirname, '../../bin/millrace.js')];
  const classpath = apacheKafkaClasspath();
  if (classpath === null) throw new Error('Apache Kafka is not at hand');
  return ['java', ...javaFlags(apacheHeapMb), '-cp', classpath, 'kafka.Kafka'];
}
