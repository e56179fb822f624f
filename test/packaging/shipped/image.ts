import assert from 'node:assert/strict';
import { globSync, lstatSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { manifest } from '#tools/release/target-packages.ts';
import { MockAws } from '../../support/nodes/mock-aws.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { type StartContainer, testContainerStarts } from '../container-scenarios.ts';
import { hostsFileText, requireImage, runImage, sharedImage, volumesOf } from './built-image.ts';

/** Node alone takes 120 MB of this. */
const maxBytes = 145_000_000;

const start: StartContainer = (t, script, variables) => {
  const image = sharedImage();
  const hosts = join(tempDirFor(t), 'hosts');
  writeFileSync(hosts, hostsFileText());
  // The container uses the host network, so it must not bind the console's default port.
  const env = { KAFKA_LOG_DIRS: '/var/lib/kafka/data/logs', KAFKA_MILLRACE_HTTP_LISTENERS: '', ...variables };
  const mounts = { ...volumesOf(image), '/etc/hosts': hosts };
  return runImage(t, image, { command: ['bash', '-c', script], env, mounts, writes: 'discarded' });
};

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('the image', () => {
  testContainerStarts(start, requireImage);

  test('serves as a non-root user on a read-only root, reports its health, and keeps records in its volume', async (t) => {
    if (!requireImage(t)) return;
    const image = sharedImage();
    const hosts = join(tempDirFor(t), 'hosts');
    writeFileSync(hosts, hostsFileText());
    const options = { mounts: { ...volumesOf(image), '/etc/hosts': hosts }, network: [] };
    const [, ...check] = image.config.Healthcheck.Test;
    const first = runImage(t, image, options);
    await first.prints(/Kafka Server started/);
    assert.match(first.printed, /"natives":"all"/);
    assert.match(
      await first.sh('grep ^Uid: /proc/1/status; touch ~appuser/x 2>&1 || true'),
      /^Uid:\t1000\t.*\n.*Read-only/,
    );
    const addon = `/opt/kafka/native-bindings/prebuilt/linux-${process.arch}-glibc/kerberos.node`;
    assert.equal(await first.sh(`node -p 'require("${addon}").loadFailure'; touch $KRB5RCACHEDIR/x`), '\n');
    const deflate = addon.replace('kerberos', 'deflate');
    assert.equal(await first.sh(`node -p 'require("${deflate}").codecs.toString(2)'`), '11010\n', 'zstd, LZ4 and gzip');
    await first.until(async () => (await first.exec(check)).code === 0, 'the health check passes');
    await first.sh('kafka-topics --bootstrap-server localhost:9092 --create --topic a; echo kept | millrace produce a');
    // The exit of PID 1 may kill this command too, so its status is ignored.
    await first.exec(['kafka-server-stop.sh']);
    assert.equal(await first.ended, 0);

    const second = runImage(t, image, options);
    await second.prints(/"lastStop":"clean".*Kafka Server started/s);
    assert.equal(await second.sh('millrace consume a'), 'kept\n');
    const bench = 'millrace bench produce -s localhost:9092 --yes --seconds 0.1 --rounds 1 --warm-up 0 --max-disk 20MB';
    assert.match(await second.sh(bench), /records checked: 0 lost/);
    assert.equal(await second.stop(), 0);
  });

  test("loads AWS's credential provider", async (t) => {
    if (!requireImage(t)) return;
    const aws = await MockAws.start(t);
    const { HOME: _, ...variables } = aws.taskWithRole();
    const command = runImage(t, sharedImage(), {
      command: ['millrace', 'backup', 'list', '--from', 's3://bucket'],
      env: { ...variables, AWS_CONFIG_FILE: '/etc/aws-config' },
      mounts: { '/etc/aws-config': variables.AWS_CONFIG_FILE },
      writes: 'discarded',
    });
    assert.deepEqual([await command.ended, aws.signers[0]], [0, 'role-of-container-task token'], command.printed);
  });

  test('is unhealthy while it waits for its quorum, and can still be stopped', async (t) => {
    if (!requireImage(t)) return;
    const image = sharedImage();
    const env = {
      KAFKA_PROCESS_ROLES: 'controller',
      KAFKA_NODE_ID: '1',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_LISTENERS: 'CONTROLLER://127.0.0.1:9093',
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@127.0.0.1:9093,2@127.0.0.1:9094',
    };
    const node = runImage(t, image, { env, network: [] });
    await node.prints(/"thread":"coordinator"/);
    const { code, stderr } = await node.exec(['/etc/kafka/docker/health']);
    assert.equal(code, 1);
    assert.match(stderr, /quorum has no leader|does not respond on port 9644/);
    const check = image.config.Healthcheck.Test.slice(1).map((word) => word.replace(/=\d+$/, '=0'));
    await node.until(async () => (await node.exec(check)).code === 0, 'the check for Swarm passes');
    assert.ok([0, 143].includes((await node.stop())!));
  });

  test('is small, and lists what it contains', (t) => {
    if (!requireImage(t)) return;
    const { root } = sharedImage();
    const files = globSync(['{etc,opt,usr,var}/**', 'opt/kafka/node_modules/.bin/*'], { cwd: root });
    const bytes = files.reduce((sum, file) => sum + lstatSync(join(root, file)).size, 0);
    t.diagnostic(`${bytes} bytes`);
    assert.ok(bytes > 100_000_000 && bytes < maxBytes, `${bytes} bytes`);
    const { metadata, components } = JSON.parse(readFileSync(join(root, 'opt/kafka/sbom.cdx.json'), 'utf8'));
    assert.equal(metadata.component.version, manifest.version);
    const names: string[] = components.map(({ name }: { name: string }) => name);
    const expected = [
      'node',
      'libc6',
      'busybox',
      'libgssapi-krb5-2',
      'hono',
      'preact',
      'piscina',
      `@mongodb-js/zstd-linux-${process.arch}-gnu`,
    ];
    assert.deepEqual(
      expected.filter((name) => !names.includes(name)),
      [],
    );
    assert.deepEqual(
      ['typescript', 'esbuild', 'kafkajs'].filter((name) => names.includes(name)),
      [],
    );
  });
});
