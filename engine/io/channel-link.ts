/** Links over broadcast channels. A channel is opened by name, so either thread can restart independently. */
import { randomInt, randomUUID } from 'node:crypto';
import { BroadcastChannel } from 'node:worker_threads';
import { Link, type LinkMessage } from '../threads/link.ts';
import { systemClock } from './clock.ts';

/** Disposal closes the link and its channel. The channel does not keep its thread alive. */
export type ChannelLink = Link & Disposable;

/** A message to a thread that serves any number of others, each of which has its own channel for responses. */
interface Envelope {
  readonly replyTo: string;
  readonly message: LinkMessage;
}

/** One end of the link between the two threads that use this name. Register its services, and then open it. */
export function channelLink(name: string): ChannelLink {
  const channel = new BroadcastChannel(name).unref();
  const link = linkOver((message) => channel.postMessage(message));
  channel.onmessage = ({ data }) => link.receive(data as LinkMessage);
  return disposable(link, [channel]);
}

/** A link to the thread that has called `serveAll` with this name. It is connected from the start. */
export function linkToServer(name: string): ChannelLink {
  const replyTo = `${name} ${randomUUID()}`;
  const requests = new BroadcastChannel(name).unref();
  const responses = new BroadcastChannel(replyTo).unref();
  const link = linkOver((message) => requests.postMessage({ replyTo, message } satisfies Envelope));
  responses.onmessage = ({ data }) => link.receive(data as LinkMessage);
  // The requests of the server's other callers arrive here too.
  requests.onmessage = ({ data }) => data === 'started' && link.peerStarted();
  link.peerStarted();
  return disposable(link, [requests, responses]);
}

/**
 * Serves all threads that call `linkToServer` with this name. They may end unnoticed, so no state is kept for them:
 * each request gets a link of its own, on which `register` registers the services.
 */
export function serveAll(name: string, register: (link: Link) => void): Disposable {
  const requests = new BroadcastChannel(name);
  requests.onmessage = ({ data }) => {
    if (data === 'started') return;
    const { replyTo, message } = data as Envelope;
    const link = linkOver((response) => {
      const responses = new BroadcastChannel(replyTo);
      responses.postMessage(response);
      responses.close();
    });
    register(link);
    link.peerStarted();
    link.receive(message);
  };
  requests.postMessage('started');
  return { [Symbol.dispose]: () => requests.close() };
}

function linkOver(post: (message: LinkMessage) => void): Link {
  const send = (message: LinkMessage): boolean => {
    post(message);
    return true;
  };
  return new Link({ clock: systemClock, send, firstId: randomInt(2 ** 47) });
}

function disposable(link: Link, channels: readonly BroadcastChannel[]): ChannelLink {
  const dispose = (): void => {
    link.close();
    for (const channel of channels) channel.close();
  };
  return Object.assign(link, { [Symbol.dispose]: dispose });
}
