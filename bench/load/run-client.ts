/** Runs the load client for one round. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compile } from '../compile.ts';
import { cpuSeconds } from '../harness/cluster/process-stats.ts';
import type { Buckets } from '../harness/load/histogram.ts';
import { type FrameSet, writeFrames } from './frames.ts';
import { runProgram } from './run-program.ts';

export interface ClientOptions {
  readonly connections: number;
  readonly threads: number;
  readonly inFlight: number;
  readonly warmUpMs: number;
  readonly durationMs: number;
  /** The run ends early once this many bytes have been sent and received in total. */
  readonly maxBytes: number;
  readonly acks: number;
  /** The maximum number of requests per system call. Real producers send one, but more uses less CPU. */
  readonly gather: number;
  /** Requests per second per connection, timed from their scheduled send time. Unlimited if omitted. */
  readonly rate?: number;
}

/** The client's counters after the warm-up. The `all…` fields include the warm-up. */
export interface ClientResult {
  readonly requests: number;
  readonly bytesSent: number;
  readonly bytesReceived: number;
  readonly errors: number;
  readonly seconds: number;
  readonly allRequests: number;
  readonly allBytesSent: number;
  readonly allBytesReceived: number;
  readonly allSeconds: number;
  readonly clientCpuSeconds: number;
  /** The time from sending a request to its response. At a fixed rate, it starts at the scheduled send time. */
  readonly latencyUs: { readonly p50: number; readonly p99: number; readonly p999: number; readonly max: number };
  readonly latencyBuckets: Buckets;
}

/** The process that a round measures. */
export interface MeasuredProcess {
  readonly port: number;
  readonly pid: number;
}

export interface Round extends ClientResult {
  /** The CPU time of the measured process, including the warm-up. */
  readonly brokerCpuSeconds: number;
}

/** Throws if no request was counted, because there would be nothing to report. */
export async function runClient(target: MeasuredProcess, frames: FrameSet, options: ClientOptions): Promise<Round> {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-load-'));
  const file = join(directory, 'frames');
  writeFrames(file, frames.frames);
  const numbers = [
    options.connections,
    options.threads,
    options.inFlight,
    options.warmUpMs,
    options.durationMs,
    options.maxBytes,
    frames.errorAt,
    options.acks === 0 ? 0 : 1,
    options.gather,
    options.rate ?? 0,
  ];
  const cpu = () => cpuSeconds(target.pid);
  const before = cpu();
  try {
    const args = [file, '127.0.0.1', String(target.port), ...numbers.map(String)];
    const result = (await runProgram(compile('load/client.c'), args)) as ClientResult;
    if (result.requests === 0) throw new Error('nothing was counted between the warm-up and the end');
    return { ...result, brokerCpuSeconds: cpu() - before };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
