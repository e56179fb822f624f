import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BrokerRegistration } from '#engine/controller-access/channel/broker-registration.ts';
import { directory1, supportedFeatures } from '../../../../support/worlds/controller-fixture.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const directory2 = 'AnotherDirectoryOfIts0';

interface SentRequest {
  readonly apiKey: number;
  readonly request: Record<string, unknown>;
  readonly respond: (response: object | null) => void;
}

class Fixture {
  readonly clock = new SteppedClock();
  readonly logger = new MemoryLogger();
  readonly asked: SentRequest[] = [];
  readonly events: string[] = [];
  mayHeartbeat = true;
  imageOffset = 12;
  offlineLogDirs: string[] = [];
  cordonedLogDirs: string[] = [];
  heartbeatVersion = 2;
  readonly registration: BrokerRegistration;

  constructor(logDirs: readonly string[] = [directory1], waitsForController = false) {
    this.registration = new BrokerRegistration({
      nodeId: 1,
      clusterId: 'c',
      incarnationId: 'OLW_-dMFRtW3H0fKVauU7w',
      endpoints: [],
      controllerEndpoints: [],
      features: supportedFeatures,
      rack: null,
      logDirs,
      previousBrokerEpoch: 7,
      heartbeatIntervalMs: 2000,
      sessionTimeoutMs: 9000,
      clock: this.clock,
      logger: this.logger,
      registrationTimeoutMs: 60_000,
      waitsForController,
      ask: (apiKey, request, respond) => {
        const fields = typeof request === 'function' ? request(this.heartbeatVersion) : request;
        this.asked.push({ apiKey, request: { ...fields }, respond });
      },
      imageOffset: () => this.imageOffset,
      offlineLogDirs: () => this.offlineLogDirs,
      cordonedLogDirs: () => this.cordonedLogDirs,
      mayHeartbeat: () => this.mayHeartbeat,
      unfenced: () => this.events.push('unfenced'),
      refused: (reason) => this.events.push(reason),
    });
  }

  /** The only request in flight. */
  next(apiKey: number): SentRequest {
    assert.deepEqual(
      this.asked.map((asked) => asked.apiKey),
      [apiKey],
    );
    return this.asked.splice(0)[0];
  }

  running(): this {
    this.registration.start();
    this.next(70).respond({ errorCode: 0 });
    this.registration.ready();
    this.next(62).respond({ errorCode: 0, brokerEpoch: 11n });
    this.next(63).respond({ errorCode: 0, isFenced: false });
    return this;
  }
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('broker registration', () => {
  it('registers as controller and broker, and reports unfencing once', () => {
    const fixture = new Fixture();
    fixture.registration.start();
    fixture.next(70).respond({ errorCode: 41 });
    fixture.clock.advance(100);
    fixture.next(70).respond({ errorCode: 0 });
    const registration = fixture.next(62);
    assert.equal(registration.request.previousBrokerEpoch, 7n);
    registration.respond({ errorCode: 0, brokerEpoch: 11n });
    const first = fixture.next(63);
    const { brokerEpoch, currentMetadataOffset, wantFence } = first.request;
    assert.deepEqual([brokerEpoch, currentMetadataOffset, wantFence], [11n, 12n, true]);
    first.respond({ errorCode: 0, isFenced: true });
    fixture.clock.advance(1999);
    assert.deepEqual(fixture.asked, [], 'nothing is awaited before the logs are found');
    fixture.registration.ready();
    fixture.clock.advance(0);
    const ready = fixture.next(63);
    assert.equal(ready.request.wantFence, false);
    ready.respond({ errorCode: 0, isFenced: true });
    fixture.clock.advance(20);
    fixture.next(63).respond({ errorCode: 0, isFenced: false });
    fixture.clock.advance(2000);
    fixture.next(63).respond({ errorCode: 0, isFenced: false });
    assert.deepEqual(fixture.events, ['unfenced']);
    assert.equal(fixture.registration.epoch, 11);
  });

  it('reports readiness immediately, even with a heartbeat in flight', () => {
    const fixture = new Fixture();
    fixture.registration.start();
    fixture.next(70).respond({ errorCode: 0 });
    fixture.next(62).respond({ errorCode: 0, brokerEpoch: 11n });
    const first = fixture.next(63);
    fixture.registration.ready();
    assert.deepEqual(fixture.asked, [], 'one request at a time');
    first.respond({ errorCode: 0, isFenced: true });
    fixture.clock.advance(0);
    const second = fixture.next(63);
    assert.equal(second.request.wantFence, false);
    second.respond({ errorCode: 0, isFenced: true });
    fixture.clock.advance(0);
    assert.deepEqual(fixture.asked, [], 'it was said');
  });

  it('waits indefinitely for an unreachable controller, but times out if the registration is rejected', () => {
    const fixture = new Fixture([directory1], true);
    fixture.registration.start();
    for (let minutes = 0; minutes < 10; minutes++) {
      fixture.next(70).respond(null);
      fixture.clock.advance(60_000);
    }
    assert.deepEqual(fixture.events, []);
    fixture.next(70).respond({ errorCode: 0 });
    for (let tries = 0; tries < 600 && fixture.events.length === 0; tries++) {
      fixture.next(62).respond({ errorCode: 101, brokerEpoch: -1n });
      fixture.clock.advance(100);
    }
    assert.deepEqual(fixture.events, ['no controller accepted its registration within 60000 ms']);
  });

  it('gives up on a cluster ID mismatch', () => {
    const fixture = new Fixture();
    fixture.registration.start();
    fixture.next(70).respond({ errorCode: 0 });
    fixture.next(62).respond({ errorCode: 104, brokerEpoch: -1n });
    fixture.clock.advance(10_000);
    assert.deepEqual(fixture.events, ['INCONSISTENT_CLUSTER_ID']);
    assert.deepEqual(fixture.asked, []);
  });

  it('re-registers when its epoch is stale, and sends nothing while heartbeats are suspended', () => {
    const fixture = new Fixture().running();
    fixture.mayHeartbeat = false;
    fixture.clock.advance(2000);
    assert.deepEqual(fixture.asked, []);
    fixture.mayHeartbeat = true;
    fixture.clock.advance(2000);
    fixture.next(63).respond({ errorCode: 77 });
    fixture.next(62).respond({ errorCode: 0, brokerEpoch: 30n });
    assert.equal(fixture.next(63).request.brokerEpoch, 30n);
  });

  it('warns once when heartbeats fail for a whole session, and not during an election', () => {
    const fixture = new Fixture().running();
    const beat = (times: number, response: object | null) => {
      for (let time = 0; time < times; time++) {
        fixture.clock.advance(2000);
        fixture.next(63).respond(response);
      }
      return [fixture.registration.lacksController, ...fixture.logger.lines.splice(0).map(({ level }) => level)];
    };
    const accepted = { errorCode: 0, isFenced: false };
    assert.deepEqual(beat(4, null), [false]);
    assert.deepEqual(beat(1, accepted), [false]);
    assert.deepEqual(beat(4, { errorCode: 41 }), [false]);
    assert.deepEqual(beat(20, null), [true, 'warn']);
    assert.deepEqual(beat(2, accepted), [false, 'info']);
  });

  it('shuts down when the controller allows it, or on timeout', () => {
    const fixture = new Fixture().running();
    fixture.registration.leave(1000, () => fixture.events.push('left'));
    fixture.clock.advance(0);
    const first = fixture.next(63);
    assert.equal(first.request.wantShutDown, true);
    first.respond({ errorCode: 0, isFenced: false, shouldShutDown: false });
    fixture.clock.advance(20);
    fixture.next(63).respond({ errorCode: 0, isFenced: true, shouldShutDown: true });
    assert.deepEqual(fixture.events, ['unfenced', 'left']);

    const slow = new Fixture().running();
    slow.registration.leave(1000, () => slow.events.push('left'));
    slow.clock.advance(0);
    const pending = slow.next(63);
    slow.clock.advance(1000);
    pending.respond({ errorCode: 0, isFenced: true, shouldShutDown: true });
    assert.deepEqual(slow.events, ['unfenced', 'left']);
  });

  it('extends the controlled shutdown timeout, up to a limit, while the controller responds', () => {
    const fixture = new Fixture().running();
    fixture.registration.leave(1000, () => fixture.events.push('left'));
    fixture.clock.advance(0);
    const startMs = fixture.clock.monotonicMs();
    while (!fixture.events.includes('left')) {
      fixture.next(63).respond({ errorCode: 0, isFenced: false, shouldShutDown: false });
      fixture.clock.advance(20);
      assert.ok(fixture.clock.monotonicMs() - startMs <= 300_020);
    }
    assert.ok(fixture.clock.monotonicMs() - startMs > 1000);
  });

  it('gives up if no controller accepts the registration in time', () => {
    const fixture = new Fixture();
    fixture.registration.start();
    fixture.next(70).respond({ errorCode: 0 });
    for (let tries = 0; tries < 599; tries++) {
      fixture.next(62).respond({ errorCode: 101, brokerEpoch: -1n });
      fixture.clock.advance(100);
    }
    assert.deepEqual(fixture.events, []);
    fixture.next(62).respond(null);
    fixture.clock.advance(100);
    assert.equal(fixture.events.length, 1);
    fixture.clock.advance(10_000);
    assert.deepEqual(fixture.asked, []);
  });

  const latest = 30;
  const own = {
    id: 1,
    epoch: 11,
    incarnationId: 'OLW_-dMFRtW3H0fKVauU7w',
    endpoints: [],
    features: [],
    rack: null,
    fenced: false,
    inControlledShutdown: false,
    logDirs: [directory1],
    cordonedLogDirs: null,
  };

  it('re-registers when a later image has a different registration or none', () => {
    for (const seen of [undefined, { ...own, epoch: 20 }, { ...own, incarnationId: 'AAAAAAAAAAAAAAAAAAAAAg' }]) {
      const fixture = new Fixture().running();
      fixture.imageOffset = 10;
      fixture.registration.imageChanged(undefined, latest);
      fixture.clock.advance(0);
      assert.deepEqual(fixture.asked, [], 'the image is older than the registration');
      fixture.imageOffset = 25;
      fixture.registration.imageChanged(own, latest);
      fixture.clock.advance(0);
      assert.deepEqual(fixture.asked, []);
      fixture.registration.imageChanged(seen, latest);
      fixture.registration.imageChanged(seen, latest);
      fixture.clock.advance(0);
      fixture.next(62).respond({ errorCode: 0, brokerEpoch: 30n });
      assert.equal(fixture.next(63).request.brokerEpoch, 30n);
      assert.equal(fixture.registration.epoch, 30);
    }
  });

  it('reports cordoned and uncordoned directories immediately', () => {
    const fixture = new Fixture().running();
    const publish = (cordoned: string[]): void => {
      fixture.cordonedLogDirs = cordoned;
      fixture.registration.imageChanged(own, latest);
      fixture.clock.advance(0);
    };
    publish([directory1]);
    const first = fixture.next(63);
    assert.deepEqual(first.request.cordonedLogDirs, [directory1]);
    publish([]);
    assert.deepEqual(fixture.asked, [], 'the first heartbeat has no response yet');
    first.respond({ errorCode: 0, isFenced: false });
    fixture.clock.advance(0);
    const second = fixture.next(63);
    assert.deepEqual(second.request.cordonedLogDirs, []);
    second.respond({ errorCode: 0, isFenced: false });
    publish([]);
    assert.deepEqual(fixture.asked, [], 'nothing changed');
  });

  it('reports whether each image is newer than the registration', () => {
    const fixture = new Fixture();
    assert.equal(fixture.registration.imageChanged(undefined, latest), false, 'nothing is registered');
    fixture.running();
    fixture.imageOffset = 10;
    assert.equal(fixture.registration.imageChanged(undefined, latest), false);
    fixture.imageOffset = 25;
    assert.equal(fixture.registration.imageChanged(own, latest), true);
    assert.equal(fixture.registration.imageChanged(undefined, latest), true);
    assert.equal(fixture.registration.imageChanged(undefined, latest), false, 'it is about to be registered again');
  });

  it('re-registers with its log directories, except failed ones, once the metadata version supports them', () => {
    const fixture = new Fixture().running();
    const without = { ...own, logDirs: [] };
    fixture.registration.imageChanged(without, 10);
    fixture.clock.advance(0);
    assert.deepEqual(fixture.asked, []);
    fixture.offlineLogDirs = [directory1];
    fixture.registration.imageChanged(without, latest);
    fixture.clock.advance(0);
    assert.deepEqual(fixture.asked, [], 'there is none to tell of');
    fixture.offlineLogDirs = [];
    fixture.registration.imageChanged(without, latest);
    fixture.clock.advance(0);
    const registration = fixture.next(62);
    assert.deepEqual(registration.request.logDirs, [directory1]);
    fixture.offlineLogDirs = [directory1];
    registration.respond({ errorCode: 77 });
    fixture.clock.advance(100);
    assert.deepEqual(fixture.next(62).request.logDirs, []);
  });

  it('defers re-registration until the heartbeat in flight has completed', () => {
    const fixture = new Fixture().running();
    fixture.clock.advance(2000);
    const heartbeat = fixture.next(63);
    fixture.registration.imageChanged(undefined, latest);
    fixture.clock.advance(100);
    assert.deepEqual(fixture.asked, []);
    heartbeat.respond({ errorCode: 0, isFenced: false });
    fixture.next(62).respond({ errorCode: 0, brokerEpoch: 30n });
    fixture.next(63);
  });

  it('reports a failed directory immediately, even with a heartbeat in flight', () => {
    const fixture = new Fixture([directory1, directory2, 'StillWellDirectory0000']).running();
    fixture.offlineLogDirs = [directory1];
    fixture.registration.directoryFailed();
    fixture.clock.advance(0);
    const first = fixture.next(63);
    assert.deepEqual([first.request.offlineLogDirs, first.request.wantFence], [[directory1], false]);
    fixture.offlineLogDirs = [directory1, directory2];
    fixture.registration.directoryFailed();
    fixture.clock.advance(0);
    assert.deepEqual(fixture.asked, [], 'one request at a time');
    first.respond({ errorCode: 0, isFenced: false });
    fixture.clock.advance(0);
    const second = fixture.next(63);
    assert.deepEqual(second.request.offlineLogDirs, [directory1, directory2]);
    second.respond({ errorCode: 0, isFenced: false });
    fixture.clock.advance(1999);
    assert.deepEqual(fixture.asked, [], 'it was said');
  });

  it('shuts down even if it was about to re-register', () => {
    const fixture = new Fixture().running();
    fixture.clock.advance(2000);
    fixture.next(63).respond({ errorCode: 102 });
    fixture.registration.leave(1000, () => fixture.events.push('left'));
    fixture.next(62).respond({ errorCode: 0, brokerEpoch: 30n });
    const last = fixture.next(63);
    assert.deepEqual([last.request.wantShutDown, last.request.brokerEpoch], [true, 30n]);
    last.respond({ errorCode: 0, isFenced: true, shouldShutDown: true });
    assert.deepEqual(fixture.events, ['unfenced', 'left']);
  });

  it('omits heartbeat fields that an older controller does not support', () => {
    const fixture = new Fixture();
    fixture.heartbeatVersion = 0;
    fixture.registration.start();
    fixture.next(70).respond({ errorCode: 35 });
    fixture.next(62).respond({ errorCode: 0, brokerEpoch: 11n });
    const { request } = fixture.next(63);
    assert.equal('offlineLogDirs' in request || 'cordonedLogDirs' in request, false);
  });
});
