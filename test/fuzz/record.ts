/**
 * Records the requests that real clients (kcat, kafkajs, Apache Kafka's tools) and other nodes send to a Millrace node,
 * as the fuzzer's corpus. `node test/fuzz/record.ts` regenerates test/fuzz/recorded-frames.txt. Frames that differ only
 * in their correlation ID are deduplicated.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../support/nodes/free-port.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { makeTempDir } from '../support/nodes/temp-dir.ts';
import { apacheSession } from './sessions/apache.ts';
import { kafkajsSession } from './sessions/kafkajs.ts';
import { kcatSession } from './sessions/kcat.ts';
import { quorumSession } from './sessions/quorum.ts';
import { FrameRecorder } from './support/frame-recorder.ts';
import { recordedFile } from './support/recorded-frames.ts';

const recorder = new FrameRecorder();
const [relayPort] = await freePorts(1);
const bootstrap = `127.0.0.1:${relayPort}`;
const home = makeTempDir('millrace-record-');
const directories = ['a', 'b'].map((name) => join(home, name));
const properties = {
  'advertised.listeners': `PLAINTEXT://${bootstrap}`,
  'num.partitions': '3',
  'log.dirs': directories.join(','),
  'offsets.topic.replication.factor': '1',
  'group.initial.rebalance.delay.ms': '100',
};
const node = await startMillrace({ properties });
await recorder.relay(relayPort!, node.port);
await kcatSession(bootstrap);
await kafkajsSession(bootstrap);
await apacheSession(bootstrap, directories);
await node[Symbol.asyncDispose]();
await quorumSession(recorder);
writeFileSync(recordedFile, `# Written by record.ts.\n${recorder.lines.join('\n')}\n`);
process.stdout.write(`${recorder.lines.length} frames of ${recorder.versionsSeen} versions of APIs\n`);
process.exit(0);
