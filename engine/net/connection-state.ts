/**
 * A connection only moves down this list, except that it may stop draining.
 * - `open`: it reads and starts requests.
 * - `draining`: it is to move to another shard, so it starts no request while it is eligible to move.
 * - `half-closed`: the peer will send nothing more. The received requests still start, and then the connection closes.
 *   It cannot move any more, because the other shard would not learn that the stream has ended.
 * - `closed`: it was closed, or has left this thread.
 */
type Phase = 'open' | 'draining' | 'half-closed' | 'closed';

/**
 * Why the broker does not read from a connection, apart from backpressure.
 * - `held`: the connection waits for a slot (`max.connections`) or for `max.connection.creation.rate`.
 * - `muted`: the client has exceeded a quota, so the requests that have already arrived do not start either.
 * - `muted-with-request`: as `muted`, and the quota has refused to start a request, which stays in the buffer.
 */
type Restriction = 'none' | 'held' | 'muted' | 'muted-with-request';

/** The state of a connection, and its transitions. A transition that does not apply to the state changes nothing. */
export class ConnectionState {
  private phase: Phase = 'open';
  private restriction: Restriction = 'none';

  get isDraining(): boolean {
    return this.phase === 'draining';
  }

  get isHalfClosed(): boolean {
    return this.phase === 'half-closed';
  }

  get isClosed(): boolean {
    return this.phase === 'closed';
  }

  /** Whether the peer may still send bytes to this thread. */
  get isReceiving(): boolean {
    return this.phase === 'open' || this.phase === 'draining';
  }

  /** Whether the connection is held or muted. */
  get isRestricted(): boolean {
    return this.restriction !== 'none';
  }

  get isMuted(): boolean {
    return this.restriction === 'muted' || this.restriction === 'muted-with-request';
  }

  get isMutedWithRequest(): boolean {
    return this.restriction === 'muted-with-request';
  }

  startDraining(): void {
    if (this.phase === 'open') this.phase = 'draining';
  }

  stopDraining(): void {
    if (this.phase === 'draining') this.phase = 'open';
  }

  halfClose(): void {
    if (this.isReceiving) this.phase = 'half-closed';
  }

  close(): void {
    this.phase = 'closed';
  }

  hold(): void {
    if (this.restriction === 'none') this.restriction = 'held';
  }

  release(): void {
    if (this.restriction === 'held') this.restriction = 'none';
  }

  mute(hasRequest: boolean): void {
    this.restriction = hasRequest ? 'muted-with-request' : 'muted';
  }

  unmute(): void {
    if (this.isMuted) this.restriction = 'none';
  }
}
