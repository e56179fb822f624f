/** Starts our image with scripts like those that Testcontainers uses for the images that it replaces. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { metadata } from '../support/clients/calls.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import type { StartedProgram } from './shipped/started-program.ts';

/** Runs a Bash script in a new container on the host network. */
export type StartContainer = (t: TestContext, script: string, env: Readonly<Record<string, string>>) => StartedProgram;

/** The variables that all the scripts set, with host ports instead of the container's. */
async function variables() {
  const [port, brokerPort, controllerPort] = await freePorts(3);
  const listeners = `PLAINTEXT://127.0.0.1:${port},BROKER://127.0.0.1:${brokerPort}`;
  const common = {
    KAFKA_MILLRACE_METRICS_LISTENER: '',
    KAFKA_LISTENERS: listeners,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
    KAFKA_BROKER_ID: '1',
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
    KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: '9223372036854775807',
  };
  const kraft = {
    KAFKA_LISTENERS: `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `${common.KAFKA_LISTENER_SECURITY_PROTOCOL_MAP},CONTROLLER:PLAINTEXT`,
    KAFKA_NODE_ID: '1',
    KAFKA_PROCESS_ROLES: 'broker,controller',
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_CONTROLLER_QUORUM_VOTERS: `1@localhost:${controllerPort}`,
  };
  return { port: port!, advertised: `PLAINTEXT://localhost:${port},BROKER://localhost:${brokerPort}`, common, kraft };
}

/** Waits for the expected log line, fetches the cluster ID, and stops the node. */
async function clusterIdFrom(container: StartedProgram, expected: RegExp, port: number): Promise<string | null> {
  await container.prints(expected);
  const { clusterId, brokers } = await metadata(port);
  assert.deepEqual(
    brokers.map((broker) => `${broker.host}:${broker.port}`),
    [`localhost:${port}`],
  );
  await container.stop();
  assert.match(container.printed, /"msg":"stopped"/);
  return clusterId;
}

/** @param canStart returns false if it has skipped the test. */
export function testContainerStarts(start: StartContainer, canStart: (t: TestContext) => boolean = () => true): void {
  test('the image starts as apache/kafka under Testcontainers for Java and .NET', async (t) => {
    if (!canStart(t)) return;
    const { port, advertised, common, kraft } = await variables();
    const script = `#!/bin/bash\nexport KAFKA_ADVERTISED_LISTENERS=${advertised},\n/etc/kafka/docker/run \n`;
    const clusterId = '4L6g3nShT-eMCtK--X86sw';
    const environment = { ...common, ...kraft, CLUSTER_ID: clusterId };
    const expected = /.*Transitioning from RECOVERY to RUNNING.*/;
    assert.equal(await clusterIdFrom(start(t, script, environment), expected, port), clusterId);
  });

  test('the image starts as cp-kafka under Testcontainers for Go, which formats the node itself', async (t) => {
    if (!canStart(t)) return;
    const { port, advertised, common, kraft } = await variables();
    const script = `#!/bin/bash
source /etc/confluent/docker/bash-config
export KAFKA_ADVERTISED_LISTENERS=${advertised}
sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
echo 'kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties' >> /etc/confluent/docker/configure
echo '' > /etc/confluent/docker/ensure
/etc/confluent/docker/configure
/etc/confluent/docker/launch`;
    const expected = /.*Transitioning from RECOVERY to RUNNING.*/;
    assert.match((await clusterIdFrom(start(t, script, { ...common, ...kraft }), expected, port)) ?? '', /^[\w-]{22}$/);
  });

  test('the image starts as cp-kafka with ZooKeeper under Testcontainers for Python', async (t) => {
    if (!canStart(t)) return;
    const { port, advertised, common } = await variables();
    const script = `
export KAFKA_ZOOKEEPER_CONNECT='localhost:2181'
export KAFKA_ADVERTISED_LISTENERS=${advertised}
. /etc/confluent/docker/bash-config
/etc/confluent/docker/configure
/etc/confluent/docker/launch`;
    await clusterIdFrom(start(t, script, common), /.*\[KafkaServer id=\d+\] started.*/, port);
  });

  test('settings may follow the command, and an invalid one fails with a one-sentence error', async (t) => {
    if (!canStart(t)) return;
    const script = `/etc/kafka/docker/run KAFKA_NUM_PARTITIONS=many 2>&1 >/dev/null
echo "status $?"
ls "$KAFKA_LOG_DIRS" 2>/dev/null || echo 'no directory'`;
    const container = start(t, script, {});
    await container.ended;
    assert.match(container.printed, /num\.partitions.*\nstatus 1\nno directory\n$/);
  });
}
