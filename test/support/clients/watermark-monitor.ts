import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fetch } from './calls.ts';
import { isLostConnection, TestConnection } from './test-connection.ts';

/** Monitors a topic's high watermarks, and records the partitions in which one decreased. */
export class WatermarkMonitor {
  readonly regressions: string[] = [];
  looks = 0;
  private isStopping = false;
  private readonly running: Promise<void>;

  constructor(t: TestContext, port: number, topic: string, partitions: number) {
    t.after(() => {
      this.isStopping = true;
    });
    this.running = this.run(port, topic, partitions);
  }

  stop(): Promise<void> {
    this.isStopping = true;
    return this.running;
  }

  private async run(port: number, topic: string, partitions: number): Promise<void> {
    const highest = new Array<bigint>(partitions).fill(0n);
    const offsets = new Map(highest.map((_, partition) => [partition, 0]));
    let client: TestConnection | undefined;
    while (!this.isStopping) {
      try {
        client ??= await TestConnection.connect(port);
        const response = await fetch(client, topic, offsets, { maxWaitMs: 0, maxBytes: 1, partitionMaxBytes: 1 });
        for (const { partitionIndex, errorCode: code, highWatermark } of response.responses[0]!.partitions) {
          if (code !== 0) continue;
          this.looks += 1;
          if (highWatermark < highest[partitionIndex]!) this.regressions.push(`${topic}-${partitionIndex}`);
          highest[partitionIndex] = highWatermark;
        }
      } catch (error) {
        if (!isLostConnection(error)) throw error;
        client = undefined;
      }
      await sleep(3);
    }
    client?.close();
  }
}
