/**
 * Prometheus metrics of `millrace backup create`, served over HTTP or written for node_exporter's textfile collector.
 */
import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { hostAndPort } from '#engine/base/host-address.ts';
import { widenedHost } from '#engine/io/net/bind-addresses.ts';
import { CommandError } from '../common/command-error.ts';
import type { Manifest } from './format/manifest.ts';

export class BackupMetrics implements Disposable {
  /** The newest complete backup of this series at the destination. */
  last: Manifest | null = null;
  failureCount = 0;
  private readonly labels: string;
  private readonly lateAfterMs: number;
  private server: Server | null = null;

  constructor(place: string, topics: readonly string[] | null, lateAfterMs: number) {
    const quoted = (text: string): string => `"${text.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`;
    this.labels = `{place=${quoted(place)},topics=${quoted(topics?.toSorted().join() ?? '*')}}`;
    this.lateAfterMs = lateAfterMs;
  }

  text(): string {
    const { takenAtMs = 0, finishedAtMs = 0, topics = [], warnings = [] } = this.last ?? {};
    const sizeBytes = topics.reduce((sum, topic) => sum + topic.sizeBytes, 0);
    const metrics = [
      [
        'last_success_timestamp_seconds',
        takenAtMs / 1000,
        'The point in time that the newest complete backup captures; 0 if there is none.',
      ],
      ['late_after_seconds', this.lateAfterMs / 1000, 'The age at which the newest backup counts as late.'],
      [
        'duration_seconds',
        (finishedAtMs - takenAtMs) / 1000,
        "The time from the newest backup's point in time until its completion.",
      ],
      ['size_bytes', sizeBytes, 'The records in the newest backup.'],
      ['warnings', warnings.length, 'The number of warnings about data missing from the newest backup.'],
      ['failures_total', this.failureCount, 'Backups that have failed or were incomplete since the command started.'],
    ] as const;
    return metrics
      .map(([ending, value, help]) => {
        const name = `millrace_backup_${ending}`;
        const type = ending.endsWith('_total') ? 'counter' : 'gauge';
        return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${name}${this.labels} ${value}\n`;
      })
      .join('');
  }

  /** Replaces the file atomically. Throws CommandError. */
  write(path: string): void {
    try {
      writeFileSync(`${path}.new`, this.text());
      renameSync(`${path}.new`, path);
    } catch (error) {
      throw new CommandError(`Cannot write ${path}: ${(error as Error).message}`);
    }
  }

  /** Throws CommandError. */
  async listen({ host, port }: { readonly host: string; readonly port: number }): Promise<void> {
    this.server = createServer((request, response) => {
      if (request.url?.split('?')[0] !== '/metrics') response.writeHead(404).end();
      else response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4' }).end(this.text());
    });
    const bound = await widenedHost({ host, port });
    await once(this.server.listen({ host: bound, port }), 'listening').catch((error: Error) => {
      throw new CommandError(`Cannot serve metrics on ${hostAndPort(host, port)}: ${error.message}`);
    });
  }

  [Symbol.dispose](): void {
    this.server?.close().closeAllConnections();
  }
}
