/** Writes numbered records to all partitions of a topic in turn, and remembers those that were acknowledged. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import type { Producer } from '#client/producer.ts';
import { until } from '../nodes/until.ts';

const pauseMs = 100;

export class SteadyWriter {
  readonly acknowledged: string[] = [];
  readonly failures: unknown[] = [];
  private readonly producer: Producer;
  private readonly running: Promise<void>;
  private isStopping = false;

  constructor(client: Client, topic: string, partitions: number) {
    this.producer = client.producer();
    this.running = this.write(topic, partitions);
  }

  private async write(topic: string, partitions: number): Promise<void> {
    for (let number = 0; !this.isStopping; number++) {
      const value = `order ${number}`;
      try {
        await this.producer.send({ topic, partition: number % partitions, value });
        this.acknowledged.push(value);
      } catch (error) {
        this.failures.push(error);
      }
      await sleep(pauseMs);
    }
  }

  /** Waits until `count` more records have been acknowledged. */
  async untilMoreAcknowledged(count: number): Promise<void> {
    const wanted = this.acknowledged.length + count;
    await until(() => this.acknowledged.length >= wanted, 'records are acknowledged');
  }

  async stop(): Promise<void> {
    this.isStopping = true;
    await this.running;
    await this.producer.close();
  }
}
