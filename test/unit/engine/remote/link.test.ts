import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Link, type LinkMessage, type LinkReply, type Service } from '#engine/remote/link.ts';

const double: Service<number, number> = { name: 'double' };

/** A channel on which each end may be replaced by one that has restarted. */
class Channel {
  private readonly ends: (Link | undefined)[] = [];
  private readonly queue: [to: number, message: LinkMessage][] = [];
  private lives = 0;

  start(side: 0 | 1, respond = (number: number, reply: LinkReply<number>) => reply(null, 2 * number)): Link {
    const link = new Link(String(this.lives++), (message) => this.queue.push([1 - side, message]));
    link.serve(double, respond);
    this.ends[side] = link;
    link.open();
    return link;
  }

  deliver(): void {
    for (const [to, message] of this.queue) this.ends[to]?.receive(message);
    this.queue.length = 0;
  }
}

test('a request fails while the other end has not started, and succeeds once it has', async () => {
  const channel = new Channel();
  const asker = channel.start(0);
  channel.deliver();
  await assert.rejects(asker.call(double, 1), /has not started/);
  channel.start(1);
  channel.deliver();
  const response = asker.call(double, 2);
  channel.deliver();
  assert.equal(await response, 4);
});

test('a request to a thread that dies fails when the thread has restarted', async () => {
  const channel = new Channel();
  const asker = channel.start(0);
  channel.start(1, () => {});
  channel.deliver();
  const lost = asker.call(double, 1);
  channel.deliver();
  channel.start(1);
  channel.deliver();
  await assert.rejects(lost, /has restarted/);
});

test('a restarted thread does not get a response meant for its predecessor', async () => {
  const channel = new Channel();
  const replies: (() => void)[] = [];
  channel.start(1, (number, reply) => void replies.push(() => reply(null, 2 * number)));
  const first = channel.start(0);
  channel.deliver();
  first.ask(double, 1, () => {});
  const second = channel.start(0);
  channel.deliver();
  const response = second.call(double, 5);
  channel.deliver();
  for (const reply of replies) reply();
  channel.deliver();
  assert.equal(await response, 10);
});
