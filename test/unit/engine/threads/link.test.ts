import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Link, type LinkMessage, type LinkReply, type Service } from '#engine/threads/link.ts';
import { LinkError, MovedError } from '#engine/threads/link-error.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const double: Service<number, number> = { name: 'double' };
const timed: Service<number, number> = { ...double, timeoutMs: 100 };
const retried: Service<number, number> = { ...timed, isRetried: true };

type Reply = (response: number) => void;
type Respond = (number: number, reply: Reply) => (() => void) | undefined;

const doubles: Respond = (number, reply) => void reply(2 * number);
const hangs: Respond = () => undefined;

/** A channel on which each end may be replaced by one that has restarted. */
class Channel {
  readonly clock = new SteppedClock();
  readonly queue: [to: number, message: LinkMessage][] = [];
  fits = (_message: LinkMessage): boolean => true;
  private readonly ends: (Link | undefined)[] = [];
  private startCount = 0;

  start(side: 0 | 1, respond = doubles): Link {
    const send = (message: LinkMessage): boolean => this.fits(message) && this.queue.push([1 - side, message]) > 0;
    const link = new Link({ clock: this.clock, send, firstId: 1000 * this.startCount++, maxPending: 5 });
    link.serveCancelable(double, respond);
    this.ends[side] = link;
    link.open();
    return link;
  }

  deliver(): void {
    for (const [to, message] of this.queue) this.ends[to]?.receive(message);
    this.queue.length = 0;
  }
}

function connected(respond: Respond) {
  const channel = new Channel();
  const [caller, server] = [channel.start(0), channel.start(1, respond)];
  channel.deliver();
  return { channel, caller, server };
}

/** Records each outcome: a response, or the reason of a `LinkError`. */
function outcomes() {
  const all: unknown[] = [];
  const done: LinkReply<number> = (error, response) => all.push(error instanceof LinkError ? error.reason : response);
  return { all, done };
}

test('a request fails while the other end has not started, and succeeds once it has', async () => {
  const channel = new Channel();
  const caller = channel.start(0);
  channel.deliver();
  await assert.rejects(caller.call(double, 1), { reason: 'not-running', message: /has not started/ });
  channel.start(1);
  channel.deliver();
  const response = caller.call(double, 2);
  channel.deliver();
  assert.equal(await response, 4);
});

test('a request to a thread that dies fails when the thread has restarted, or when its supervisor says so', () => {
  const { channel, caller } = connected(hangs);
  const { all, done } = outcomes();
  caller.ask(double, 1, done);
  channel.deliver();
  channel.start(1, hangs);
  channel.deliver();
  assert.deepEqual(all, ['died']);
  caller.ask(double, 2, done);
  caller.peerStopped();
  caller.ask(double, 3, done);
  assert.deepEqual(all, ['died', 'died', 'not-running']);
});

test('a restarted thread does not get a response meant for its predecessor', async () => {
  const replies: (() => void)[] = [];
  const { channel, caller } = connected((number, reply) => void replies.push(() => reply(2 * number)));
  caller.ask(double, 1, () => assert.fail('a dead thread got a response'));
  channel.deliver();
  const second = channel.start(0);
  channel.deliver();
  const response = second.call(double, 5);
  channel.deliver();
  for (const reply of replies) reply();
  assert.equal(channel.queue.length, 1);
  channel.deliver();
  assert.equal(await response, 10);
});

test('a request to a thread that hangs times out and is canceled there, and its late response is dropped', () => {
  const events: string[] = [];
  let replyLate = (): void => {};
  const { channel, caller } = connected((_, reply) => {
    replyLate = () => reply(2);
    return () => events.push('canceled');
  });
  const { all, done } = outcomes();
  caller.ask(timed, 1, done);
  channel.deliver();
  channel.clock.advance(99);
  assert.deepEqual(all, []);
  channel.clock.advance(1);
  channel.deliver();
  replyLate();
  channel.deliver();
  assert.deepEqual([all, events], [['timeout'], ['canceled']]);
});

test('a retried request waits for the other thread and for its successor, but only until its first timeout', () => {
  const channel = new Channel();
  const caller = channel.start(0);
  const { all, done } = outcomes();
  caller.ask(retried, 1, done);
  channel.clock.advance(50);
  caller.ask(retried, 2, done);
  channel.start(1, hangs);
  channel.deliver();
  channel.clock.advance(50);
  assert.deepEqual(all, ['timeout']);
  channel.start(1);
  channel.deliver();
  assert.deepEqual(all, ['timeout', 4]);
});

test('a canceled request is canceled once at the other end, unless it has completed there', () => {
  const cancelled: number[] = [];
  const replies: Reply[] = [];
  const { channel, caller } = connected((number, reply) => {
    replies.push(reply);
    return () => cancelled.push(number);
  });
  const { all, done } = outcomes();
  const calls = [0, 1, 2].map((number) => caller.ask(double, number, done));
  channel.deliver();
  for (const call of [calls[0], calls[1], calls[1]]) call.cancel();
  assert.equal(channel.queue.length, 2);
  replies[0](0);
  channel.deliver();
  assert.deepEqual([all, cancelled], [[], [1]]);
  channel.start(0);
  channel.deliver();
  assert.deepEqual(cancelled, [1, 2], 'the requests of a thread that died are canceled');
});

test("a handler's failure reaches the caller as a LinkError with its message", async () => {
  const { channel, caller, server } = connected(hangs);
  server.serve(double, (number, reply) => reply(number === 0 ? new Error('the disk is full') : new MovedError(number)));
  const results = Promise.allSettled([caller.call(double, 0), caller.call(double, 3), caller.call({ name: 'x' }, 0)]);
  channel.deliver();
  assert.deepEqual(
    (await results).map((result) => result.status === 'rejected' && result.reason),
    [new LinkError('failed', 'the disk is full'), new MovedError(3), new LinkError('failed', 'no handler for x')],
  );
});

test('a request or a response that is too large fails its request', () => {
  const { channel, caller } = connected(doubles);
  const { all, done } = outcomes();
  for (const tooLarge of ['request', 'response']) {
    channel.fits = ({ kind }) => kind !== tooLarge;
    caller.ask(timed, 1, done);
    channel.deliver();
  }
  channel.clock.advance(1000);
  assert.deepEqual(all, ['too-large', 'too-large']);
});

test('requests beyond the limit fail at once, and closing fails the others and all later ones', () => {
  const { channel, caller } = connected(hangs);
  const { all, done } = outcomes();
  for (let count = 0; count < 6; count++) caller.ask(retried, count, done);
  assert.deepEqual(all.splice(0), ['overloaded']);
  caller.close();
  caller.open();
  channel.start(1);
  channel.deliver();
  caller.ask(retried, 1, done);
  channel.clock.advance(1000);
  assert.deepEqual(all, new Array(6).fill('closed'));
});

test('a notification needs no handshake, and gets no response', () => {
  const channel = new Channel();
  const received: string[] = [];
  const note: Service<string, void> = { name: 'note' };
  channel.start(1).serve(note, (text, reply) => reply(null, void received.push(text)));
  const sender = new Link({ clock: channel.clock, send: (message) => channel.queue.push([1, message]) > 0 });
  channel.deliver();
  sender.notify(note, 'first');
  sender.close();
  sender.notify(note, 'second');
  channel.fits = () => assert.fail('a notification got a response');
  channel.deliver();
  assert.deepEqual(received, ['first']);
});
