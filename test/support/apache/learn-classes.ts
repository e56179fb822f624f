/** `node learn-classes.ts RELEASE ARCHIVE`: runs a broker, clients and tools, and archives the classes that they load. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../nodes/free-port.ts';
import { propertiesText } from '../nodes/millrace.ts';
import { runCommand } from '../nodes/run-command.ts';
import { makeTempDir } from '../nodes/temp-dir.ts';
import { apacheKafkaClasspath, javaFlags, type KafkaRelease } from './apache-kafka.ts';
import { plainNode } from './plain-node.ts';

const [release, archive] = process.argv.slice(2) as [KafkaRelease, string];
const [port, controllerPort] = await freePorts(2);
const home = makeTempDir('millrace-classes-');
const file = join(home, 'server.properties');
writeFileSync(file, propertiesText(plainNode(port!, controllerPort!, join(home, 'data'))));
// Java only writes an archive if the class path consists of jars, so the program runs from its source.
const program = ['-cp', apacheKafkaClasspath(release)!, join(import.meta.dirname, 'java/LearnClasses.java')];
const flags = [...javaFlags(512, release), `-XX:ArchiveClassesAtExit=${archive}`];
const { code, stdout, stderr } = await runCommand('java', [...flags, ...program, file, `127.0.0.1:${port}`]);
if (code !== 0) throw new Error(`the classes could not be archived: ${stdout}${stderr}`);
