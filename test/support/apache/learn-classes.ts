/** `node learn-classes.ts RELEASE ARCHIVE`: starts and stops a broker that archives the classes that it needed. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../nodes/free-port.ts';
import { propertiesText } from '../nodes/millrace.ts';
import { makeTempDir } from '../nodes/temp-dir.ts';
import { startApacheKafka } from './apache-broker.ts';
import { type KafkaRelease, runTool } from './apache-kafka.ts';
import { plainNode } from './plain-node.ts';

const [release, archive] = process.argv.slice(2) as [KafkaRelease, string];
const [port, controllerPort] = await freePorts(2);
const home = makeTempDir('millrace-classes-');
const logDirectory = join(home, 'data');
mkdirSync(logDirectory);
const file = join(home, 'server.properties');
writeFileSync(file, propertiesText(plainNode(port!, controllerPort!, logDirectory)));
// Java only archives classes from jars, so our combined format-and-start program cannot be used here.
const formatted = await runTool(
  'kafka.tools.StorageTool',
  ['format', '--standalone', '-t', 'bWlsbHJhY2UtdGVzdC0wMQ', '-c', file],
  { release },
);
if (formatted.code !== 0) throw new Error(`formatting failed: ${formatted.stdout}${formatted.stderr}`);
const node = await startApacheKafka({
  release,
  ports: [port!, controllerPort!],
  logDirectory,
  format: false,
  jvmFlags: [`-XX:ArchiveClassesAtExit=${archive}`],
});
// The JVM writes the archive at shutdown.
await node.stop();
