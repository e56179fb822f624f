/** Measures sequential schema lookups over a single connection. */

import { Agent, request } from 'node:http';
import { freePort } from '#test/support/nodes/free-port.ts';
import { until } from '#test/support/nodes/until.ts';
import { startBroker, stopBrokers } from '../brokers.ts';
import { percentile } from '../harness/results/figures.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Measured } from '../report.ts';
import { measuredRounds } from '../rounds.ts';

const schemas = 200;
const fields = 20;

/** A record schema of about 1 KB. */
export function schemaOf(index: number): string {
  const names = Array.from({ length: fields }, (_, field) => `field_${field}`);
  const described = names.map((name) => ({ name, type: ['null', 'string'], default: null }));
  return JSON.stringify({ type: 'record', name: `Schema${index}`, fields: described });
}

export class HttpClient implements Disposable {
  private readonly port: number;
  private readonly agent = new Agent({ keepAlive: true, maxSockets: 1 });

  constructor(port: number) {
    this.port = port;
  }

  /** Resolves with the time in µs until the whole response has arrived. */
  ask(path: string, body?: object): Promise<number> {
    const startedAt = performance.now();
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    const method = body === undefined ? 'GET' : 'POST';
    const asked = request({ host: '127.0.0.1', port: this.port, path, method, agent: this.agent }, (response) => {
      response.resume();
      response.once('end', () => {
        if (response.statusCode === 200) resolve((performance.now() - startedAt) * 1000);
        else reject(new Error(`${method} ${path} returned status ${response.statusCode}`));
      });
    });
    asked.once('error', reject);
    asked.end(body === undefined ? undefined : JSON.stringify(body));
    return promise;
  }

  /** Waits until a request for the path succeeds. */
  served(path: string): Promise<void> {
    return until(() =>
      this.ask(path).then(
        () => true,
        () => false,
      ),
    );
  }

  [Symbol.dispose](): void {
    this.agent.destroy();
  }
}

export async function measureLookUps(options: Options, progress: Progress): Promise<Measured> {
  const port = await freePort();
  const broker = await startBroker('ours', options, { 'millrace.http.listeners': `http://127.0.0.1:${port}` });
  using client = new HttpClient(port);
  try {
    await client.served('/subjects');
    for (let index = 0; index < schemas; index++)
      await client.ask(`/subjects/subject-${index}/versions`, { schema: schemaOf(index) });
    const measure = async (): Promise<Figures> => ({
      ...(await repeat('by id', options, (index) => client.ask(`/schemas/ids/${index + 1}`))),
      ...(await repeat('latest', options, (index) => client.ask(`/subjects/subject-${index}/versions/latest`))),
    });
    return { ...(await measuredRounds([broker.target], options, progress, measure)), details: {} };
  } finally {
    await stopBrokers([broker]);
  }
}

/** Looks up one schema after the other for half of a round. */
async function repeat(
  name: string,
  { seconds }: Options,
  lookUp: (index: number) => Promise<number>,
): Promise<Figures> {
  const timesUs: number[] = [];
  const endMs = performance.now() + (seconds * 1000) / 2;
  while (performance.now() < endMs) timesUs.push(await lookUp(timesUs.length % schemas));
  return { [`${name} p50 us`]: percentile(timesUs, 50), [`${name} p99 us`]: percentile(timesUs, 99) };
}
