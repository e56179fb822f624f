const witnesses = 'engine/controller/witnesses.ts';
const majority = 'return 2 * (witnesses.length + 1) > others.length + 1;';

/** Mutations of host failure detection, included by ../mutations/list.ts. */
export const hostMutations = [
  { name: 'the controller needs no witness', file: witnesses, from: majority, to: 'return true;' },
  { name: 'one witness is enough', file: witnesses, from: majority, to: 'return witnesses.length > 0;' },
  {
    name: 'witnesses count although the host responds to the controller',
    file: 'engine/controller/lost-brokers.ts',
    from: 'const silent = hosts.silent();',
    to: 'const silent = Array.from(image.written.brokers(), ([, broker]) => broker);',
  },
  {
    name: 'a witness waits for its next heartbeat',
    file: 'engine/controller-access/channel/broker-registration.ts',
    from: 'if (this.#hasNewSilence() && !this.#isStale) this.#heartbeatNow();',
    to: '',
  },
  {
    name: 'voters wait for the full fetch timeout of an unreachable leader',
    file: 'engine/raft/responses.ts',
    from: 'role.fetchDeadlineMs = Math.min(role.fetchDeadlineMs, soonerMs + spreadMs(core));',
    to: '',
  },
  {
    name: 'an observer waits for the response of an unreachable leader',
    file: 'engine/raft/poll.ts',
    from: '!mayBeSilent',
    to: 'true',
  },
].map((mutation) => ({ ...mutation, seeds: 150, withHosts: true }));
