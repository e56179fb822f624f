import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProbeConnection, ProbeConnectionEvents } from '#engine/base/host-line.ts';
import { handshakeLimits } from '#engine/base/io-limits.ts';
import { HostMonitor } from '#engine/controller/host-monitor.ts';
import type { BrokerState, ControllerState } from '#engine/metadata/image/states.ts';
import { silentHostsFeature } from '#engine/protocol/silent-hosts.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

/** A fake connection whose probes are acknowledged every second until `cutMs`. */
class FakeProbeConnection implements ProbeConnection {
  readonly events: ProbeConnectionEvents;
  isClosed = false;
  probes = 0;
  cutMs = Number.POSITIVE_INFINITY;
  private readonly clock: SteppedClock;
  private openedMs = 0;

  constructor(clock: SteppedClock, events: ProbeConnectionEvents) {
    this.clock = clock;
    this.events = events;
  }

  open(): this {
    this.openedMs = this.clock.monotonicMs();
    this.events.opened();
    return this;
  }

  quietMs(): number {
    const nowMs = this.clock.monotonicMs();
    const lastMs = Math.min(nowMs, this.cutMs);
    return nowMs - lastMs + ((lastMs - this.openedMs) % 1000);
  }

  probe(): void {
    this.probes++;
  }

  close(): void {
    this.isClosed = true;
  }
}

/** Node 1 monitors broker 2, over a probe connection that has just been opened. */
function startMonitor(securityProtocol = 0) {
  const clock = new SteppedClock();
  const lines: FakeProbeConnection[] = [];
  const told: (readonly number[])[] = [];
  const watch = new HostMonitor({
    nodeId: 1,
    clock,
    logger: new MemoryLogger(),
    silenceMs: 1600,
    openLine: (_, events) => lines[lines.push(new FakeProbeConnection(clock, events)) - 1],
    endpointOf: () => ({ name: 'A', host: 'broker', port: 1, securityProtocol }),
    changed: (ids) => told.push(ids),
  });
  const update = (epoch: number, fenced = false): void =>
    watch.update(new Map([1, 2].map((id) => [id, { id, epoch, fenced } as BrokerState])));
  update(7);
  clock.advance(50);
  const line = lines[0].open();
  const cutAfter = (ms: number): void => {
    clock.advance(ms);
    line.cutMs = clock.monotonicMs();
  };
  return { clock, lines, line, told, watch, update, cutAfter };
}

test('a reachable host is monitored over one connection, using only TCP keepalive probes', () => {
  const { clock, lines, line, told } = startMonitor();
  clock.advance(60_000);
  assert.deepEqual([lines.length, line.probes, told], [1, 0, []]);
});

test('a host is unreachable after the timeout, and reachable again as soon as it responds', () => {
  const { clock, line, told, watch, cutAfter } = startMonitor();
  cutAfter(2000);
  clock.advance(1599);
  assert.deepEqual(told, []);
  clock.advance(1);
  assert.deepEqual(watch.silent(), [{ id: 2, epoch: 7 }]);
  line.cutMs = Number.POSITIVE_INFINITY;
  assert.deepEqual(watch.silent(), []);
  clock.advance(100);
  assert.deepEqual(told, [[2], []]);
});

test('a host is not reported as unreachable if it never acknowledged a probe', () => {
  const { clock, told, cutAfter } = startMonitor();
  cutAfter(0);
  clock.advance(60_000);
  assert.deepEqual(told, []);
});

test('a node that was paused sends probes before it reports a host as unreachable', () => {
  const { clock, told, cutAfter } = startMonitor();
  cutAfter(2000);
  clock.stall(10_000);
  clock.advance(499);
  assert.deepEqual(told, []);
  clock.advance(1);
  assert.deepEqual(told, [[2]]);
});

test('a new probe connection replaces one that a firewall has dropped', () => {
  const { clock, lines, line, told, cutAfter } = startMonitor();
  cutAfter(2000);
  clock.advance(1400);
  lines[1].open();
  clock.advance(60_000);
  assert.deepEqual([line.isClosed, lines.length, told], [true, 2, []]);
});

test('a closed probe connection does not count as silence, and is reopened with backoff', () => {
  const { clock, lines, told } = startMonitor();
  for (let second = 0; second < 100; second++) {
    const last = lines.at(-1)!;
    if (!last.isClosed) last.events.closed();
    last.isClosed = true;
    clock.advance(1000);
  }
  assert.deepEqual([lines.length, told], [16, []]);
});

test('a probe connection to a TLS listener is replaced before the handshake timeout', () => {
  const { clock, lines, line } = startMonitor(1);
  clock.advance(handshakeLimits.ms - 1000);
  assert.equal(line.isClosed, false);
  lines[1].open();
  assert.equal(line.isClosed, true);
});

test('a fenced broker is not monitored, and a new registration gets a new probe connection', () => {
  const { clock, lines, told, update, cutAfter } = startMonitor();
  cutAfter(2000);
  clock.advance(1600);
  update(7, true);
  assert.deepEqual(told, [[2], []]);
  update(8);
  clock.advance(50);
  assert.deepEqual(
    lines.map(({ isClosed }) => isClosed),
    [true, true, false],
  );
});

test('unreachable hosts are reported only to a controller that has registered the feature', () => {
  const { clock, watch, cutAfter } = startMonitor();
  cutAfter(2000);
  clock.advance(1600);
  const toldTo = (features: ControllerState['features']) => watch.reportableTo({ features } as ControllerState).length;
  const ofApache = [{ ...silentHostsFeature, name: 'metadata.version' }];
  assert.deepEqual([watch.reportableTo(undefined).length, toldTo(ofApache), toldTo([silentHostsFeature])], [0, 0, 1]);
});
