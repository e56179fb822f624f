import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { describeBroker } from '#engine/metadata/config/describe.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { differencesOf } from '#features/health/broker-differences.ts';

const common =
  'process.roles=broker\ncontroller.listener.names=C\ncontroller.quorum.bootstrap.servers=c:1\nlistener.security.protocol.map=C:SSL,PLAINTEXT:PLAINTEXT,S:SSL';

function differences(...files: string[]): string[] {
  const brokers = files.map((text, node) => {
    const config = resolveBroker(
      parseBrokerConfig(parseProperties(`${common}\nnode.id=${node}\n${text}`)),
      noDynamicConfigs,
    );
    const described = describeBroker(config, { keys: null, includeSynonyms: false, includeDocumentation: false });
    return [node, described.map((each) => ({ ...each, configSource: each.source }))] as const;
  });
  const found = differencesOf(new Map(brokers));
  assert.ok(found.every(({ isAdvanceNotice }) => isAdvanceNotice));
  return found.map(({ what }) => what);
}

test('differences in retention, durability and security are named with their brokers', () => {
  assert.deepEqual(differences('log.retention.hours=-1', 'log.retention.ms=-1', ''), [
    'The brokers differ in log.retention.hours, .minutes or .ms: unlimited on broker 0, 1; 168h on broker 2.',
  ]);
  for (const line of [
    'log.retention.bytes=9',
    'min.insync.replicas=2',
    'log.flush.interval.messages=1',
    'super.users=User:a',
    'allow.everyone.if.no.acl.found=true',
    'listener.name.s.ssl.client.auth=required',
    'millrace.sasl.revocation.delay.ms=5',
    'millrace.schema.subject.acls.enable=true',
  ]) {
    assert.ok(
      differences(line, '')
        .join()
        .includes(`in ${line.replace('=', ': ')} on broker 0;`),
      line,
    );
  }
  assert.match(
    differences('listeners=S://:1\ninter.broker.listener.name=S', '').join(),
    /SSL on broker 0; PLAINTEXT on/,
  );
});

test('equal settings in another spelling, and those of one node, are no difference', () => {
  for (const files of [
    ['log.retention.minutes=10080', ''],
    ['super.users=User:a;User:b', 'super.users=User:b; User:a'],
    ['listener.name.s.ssl.client.auth=none\nallow.everyone.if.no.acl.found=false', ''],
    ['listener.name.c.ssl.client.auth=required', ''],
    ['listeners=PLAINTEXT://a:1\nlog.dirs=/a\nbroker.rack=a', ''],
  ]) {
    assert.deepEqual(differences(...files), []);
  }
});
