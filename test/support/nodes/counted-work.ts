import { connect } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { makeTempDir } from './temp-dir.ts';

/** What the worker threads of a node have done since they started. */
export interface CountedWork {
  /** The bytes allocated on the JavaScript heap. Null if this release of Node does not count them. */
  readonly heapBytes: number | null;
  readonly fileReads: number;
  /** Stays 0 unless the probe counts buffers. */
  readonly arrayBuffers: number;
}

/** Counts the work of one node, through `work-probe.ts`. */
export class WorkCounter {
  /** The command behind which the node must run. */
  readonly behind: readonly string[];
  private readonly socket = join(makeTempDir('millrace-probe-'), 'socket');

  constructor(countsBuffers: boolean) {
    const options = `${process.env.NODE_OPTIONS ?? ''} --import ${import.meta.resolve('./work-probe.ts')}`;
    const probe = [`MILLRACE_PROBE_SOCKET=${this.socket}`, `MILLRACE_PROBE_BUFFERS=${Number(countsBuffers)}`];
    this.behind = ['env', `NODE_OPTIONS=${options}`, ...probe];
  }

  async read(): Promise<CountedWork> {
    const threads = (await json(connect(this.socket))) as CountedWork[];
    const sum = (name: keyof CountedWork) => threads.reduce((total, thread) => total + thread[name]!, 0);
    const heapBytes = threads[0].heapBytes === null ? null : sum('heapBytes');
    return { heapBytes, fileReads: sum('fileReads'), arrayBuffers: sum('arrayBuffers') };
  }
}
