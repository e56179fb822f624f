import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { producerIdFloor } from '#engine/base/producer-id-floor.ts';
import { updateFeatures } from '#engine/controller/apis/57-update-features.ts';
import { allocateProducerIds } from '#engine/controller/apis/67-allocate-producer-ids.ts';
import { registerController } from '#engine/controller/apis/70-controller-registration.ts';
import { unregisterController } from '#engine/controller/apis/94-unregister-controller.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { metadataVersions } from '#engine/protocol/features.ts';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { DecisionFixture, settings } from '../../../support/worlds/controller-fixture.ts';

type Update = readonly [feature: string, level: number, type: number];

const request = (updates: readonly Update[]) => ({
  timeoutMs: 1000,
  featureUpdates: updates.map(([feature, maxVersionLevel, upgradeType]) => ({
    feature,
    maxVersionLevel,
    upgradeType,
    allowDowngrade: false,
  })),
  validateOnly: false,
});

const failed = 'The update failed for all features since the following feature had an error: ';
const downgrade =
  "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.";
const lossy = 'Refusing to perform the requested downgrade because it might delete metadata information.';

/** Observed on Apache Kafka 4.3.1 with node ID 1. */
const errors: readonly (readonly [Update, string])[] = [
  [
    ['nofeature', 1, 1],
    'Invalid update version 1 for feature nofeature. Local controller 1 does not support this feature.',
  ],
  [
    ['metadata.version', 34, 1],
    'Invalid update version 34 for feature metadata.version. Local controller 1 only supports versions 7-33',
  ],
  [['metadata.version', 29, 1], `Invalid update version 29 for feature metadata.version. ${downgrade}`],
  [['metadata.version', 29, 2], `Unsupported metadata.version downgrade from 30 to 29. ${lossy}`],
  [
    ['metadata.version', 7, 3],
    'Unsupported metadata.version downgrade from 30 to 7. Unsafe metadata downgrade is not supported in this version.',
  ],
  [['group.version', 0, 1], `Invalid update version 0 for feature group.version. ${downgrade}`],
  [
    ['group.version', 2, 1],
    'Invalid update version 2 for feature group.version. Local controller 1 only supports versions 0-1',
  ],
  [
    ['transaction.version', 2, 9],
    'Invalid update version 2 for feature transaction.version. The controller does not support the given upgrade type.',
  ],
  [
    ['group.version', -1, 2],
    'Invalid update version -1 for feature group.version. A feature version cannot be less than 0.',
  ],
];

describe('UpdateFeatures', () => {
  for (const [update, message] of errors) {
    it(`refuses ${update.join(' ')}`, () => {
      const { records, response } = new DecisionFixture().run(updateFeatures, 2, request([update]));
      assert.deepEqual(records, []);
      assert.deepEqual([response.errorCode, response.errorMessage], [95, failed + message]);
    });
  }

  it('sets all levels, or none if any update fails', () => {
    const fixture = new DecisionFixture();
    const both = fixture.run(
      updateFeatures,
      2,
      request([
        ['share.version', 0, 2],
        ['nofeature', 1, 1],
      ]),
    );
    assert.equal(both.response.errorCode, 95);
    assert.equal(fixture.image.committed.features.get('share.version'), 1);
    const down = fixture.run(updateFeatures, 1, request([['transaction.version', 1, 2]]));
    assert.deepEqual(down.response.results, [{ feature: 'transaction.version', errorCode: 0, errorMessage: 'NONE' }]);
    assert.equal(fixture.image.committed.features.get('transaction.version'), 1);
    fixture.run(updateFeatures, 2, request([['transaction.version', 0, 2]]));
    assert.equal(fixture.image.committed.features.has('transaction.version'), false);
  });

  it('upgrades a static quorum to a dynamic one if all voters support it', () => {
    const raise = (kraftVersion: number, error: string | null, levels: readonly Update[], validateOnly = false) => {
      const fixture = new DecisionFixture();
      const context = { ...fixture.context(2), kraftVersion, kraftUpgradeError: () => error };
      return updateFeatures(context, { ...request(levels), validateOnly } as Parameters<typeof updateFeatures>[1]);
    };
    const raised = raise(0, null, [['kraft.version', 1, 1]]);
    assert.equal(raised.response.errorCode, 0);
    assert.equal(raised.kraftVersion, 1);
    assert.deepEqual(
      raised.records.map(({ apiKey }) => apiKey),
      [recordKey.noOp],
      'what is waited for',
    );
    const dry = raise(0, null, [['kraft.version', 1, 1]], true);
    assert.deepEqual([dry.response.errorCode, dry.kraftVersion, dry.records], [0, undefined, []]);
    assert.equal(raise(1, null, [['kraft.version', 1, 1]]).kraftVersion, undefined, 'it has it');
    const early = raise(0, 'not-supported-by-all', [['kraft.version', 1, 1]]);
    assert.deepEqual([early.response.errorCode, early.kraftVersion], [95, undefined]);
    assert.match(
      early.response.errorMessage ?? '',
      /Invalid upgrade of kraft.version to KRAFT_VERSION_1 because not all of the voters support it/,
    );
    const down = raise(1, null, [['kraft.version', 0, 2]]);
    assert.match(down.response.errorMessage ?? '', /Can't downgrade the version of this feature\.$/);
    assert.deepEqual(raise(0, null, [['kraft.version', 0, 2]]).records, []);
  });

  it('rejects upgrades until every configured controller has registered its features', () => {
    const fixture = new DecisionFixture();
    const configured: typeof updateFeatures = (context, update) =>
      updateFeatures({ ...context, settings: { ...context.settings, configuredVoters: [1, 5] } }, update);
    const { response } = fixture.run(configured, 2, request([['share.version', 1, 1]]));
    const why = 'controller 5 has not registered, and may not support this feature';
    assert.equal(response.errorMessage, `${failed}Invalid update version 1 for feature share.version. ${why}`);
  });

  it('treats every update in version 0 as an upgrade', () => {
    const refused = new DecisionFixture().run(updateFeatures, 0, request([['streams.version', 0, 2]]));
    assert.equal(
      refused.response.errorMessage,
      `${failed}Invalid update version 0 for feature streams.version. ${downgrade}`,
    );
  });
});

describe('AllocateProducerIds', () => {
  it('allocates consecutive blocks, above those of any earlier cluster, to brokers with the right epoch', () => {
    const fixture = new DecisionFixture();
    let wallMs = 5000;
    const allocateLater: typeof allocateProducerIds = (context, request) =>
      allocateProducerIds({ ...context, wallMs: wallMs++ }, request);
    const ask = (brokerId: number, brokerEpoch: bigint) => {
      const { response } = fixture.run(allocateLater, 0, { brokerId, brokerEpoch });
      return [response.errorCode, response.producerIdStart, response.producerIdLen];
    };
    const first = producerIdFloor(wallMs);
    assert.deepEqual(ask(1, 7n), [0, first, 1000]);
    assert.deepEqual(ask(1, 7n), [0, first + 1000n, 1000]);
    assert.deepEqual(ask(1, 6n), [77, 0n, 0]);
    assert.deepEqual(ask(2, 7n), [77, 0n, 0]);
    assert.equal(fixture.image.committed.producerIds?.nextProducerId, first + 2000n);
  });
});

describe('UnregisterController', () => {
  it('unregisters a controller once all nodes support the record', () => {
    const fixture = new DecisionFixture();
    const level = (featureLevel: number) =>
      fixture.apply([
        { apiKey: recordKey.featureLevel, version: 0, message: { name: 'metadata.version', featureLevel } },
      ]);
    const registration = {
      incarnationId: 'AAAAAAAAAAAAAAAAAAAAAQ',
      zkMigrationReady: false,
      listeners: [],
      features: [],
    };
    fixture.run(registerController, 0, { controllerId: 5, ...registration });
    const ask = () => fixture.run(unregisterController, 0, { controllerId: 5 }).response.errorCode;
    level(32);
    assert.equal(ask(), errorCode.UNSUPPORTED_VERSION);
    level(33);
    assert.equal(fixture.image.committed.controllers.has(5), true);
    assert.equal(ask(), 0);
    assert.equal(fixture.image.committed.controllers.has(5), false);
    assert.equal(ask(), errorCode.CONTROLLER_ID_NOT_REGISTERED);
  });

  it('refuses a voter', () => {
    const context = { ...new DecisionFixture().context(0), voters: () => [settings.nodeId, 5] };
    const { records, response } = unregisterController(context, { controllerId: 5 } as never);
    assert.deepEqual([records, response.errorCode], [[], errorCode.INVALID_REQUEST]);
    assert.match(response.errorMessage ?? '', /part of the voter set/);
  });

  it('refuses the id of the active controller', () => {
    const fixture = new DecisionFixture();
    const { records, response } = fixture.run(unregisterController, 0, { controllerId: settings.nodeId });
    assert.deepEqual([records, response.errorCode], [[], errorCode.INVALID_REQUEST]);
  });
});

describe('a downgrade of metadata.version by one level', () => {
  it('is allowed exactly if that level has not changed the metadata', () => {
    const outcomes = new Set<boolean>();
    for (const { level, changesMetadata } of metadataVersions.filter((row) => row.level > 23 && row.level <= 33)) {
      const fixture = new DecisionFixture();
      const message = { name: 'metadata.version', featureLevel: level };
      fixture.apply([{ apiKey: recordKey.featureLevel, version: 0, message }]);
      fixture.run(updateFeatures, 2, request([['metadata.version', level - 1, 2]]));
      assert.equal(fixture.image.written.featureLevel('metadata.version'), changesMetadata ? level : level - 1);
      outcomes.add(changesMetadata);
    }
    assert.equal(outcomes.size, 2);
  });
});
