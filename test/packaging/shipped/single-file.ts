import assert from 'node:assert/strict';
import { chmodSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { makeSingleFile } from '#tools/release/single-file.ts';
import { manifest } from '#tools/release/target-packages.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { MockAws } from '../../support/nodes/mock-aws.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { makeTempDir, tempDirFor } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';
import { sharedInstallation } from './installation.ts';
import { StartedProgram } from './started-program.ts';

let file: string | undefined;

/** Simulates a user with only the single executable, and nothing on the PATH. Returns null if the test is skipped. */
function newUser(t: TestContext) {
  if (process.platform !== 'linux') return skipForWant(t, 'Linux') || null;
  if (file === undefined) {
    file = join(makeTempDir('millrace-single-'), 'millrace-linux');
    makeSingleFile(sharedInstallation(), file);
  }
  const [program, cwd] = [file, tempDirFor(t)];
  const env = { HOME: cwd, XDG_CACHE_HOME: '', PATH: join(cwd, 'nothing') };
  const run = (words: readonly string[], input?: string) => runCommand(program, words, { cwd, env, input });
  const output = async (words: readonly string[], input?: string): Promise<string> => {
    const { code, stdout, stderr } = await run(words, input);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  };
  return { program, cwd, env, run, output, cache: join(cwd, '.cache/millrace') };
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('the single executable', () => {
  test('is a broker with its threads, native code, console and commands', async (t) => {
    const user = newUser(t);
    if (user === null) return;
    const { program, cwd, env, output } = user;
    const node = new StartedProgram(t, program, ['start', '--port', '0', '--json'], { cwd, env });
    const { bootstrap } = JSON.parse((await node.prints(/^.*"bootstrap".*\n/m))[0]);
    const [, gateway] = await node.prints(/REST proxy on (http:[^"]+)/);
    await node.prints(/"natives":"all"/);
    // The broker recompresses these records on a background thread.
    await output([
      'kafka-topics.sh',
      '--bootstrap-server',
      bootstrap,
      '--create',
      '--topic',
      'a',
      '--config',
      'compression.type=zstd',
      '--config',
      'compression.zstd.level=19',
    ]);
    await output(['produce', 'a', '-s', bootstrap, '-z', 'lz4'], 'one\ntwo\n');
    assert.equal(await output(['consume', 'a', '-s', bootstrap]), 'one\ntwo\n');
    const bench = 'bench latency --rate 100 --seconds 0.1 --rounds 1 --warm-up 0 --compression zstd --no-out';
    assert.match(await output(bench.split(' ')), /records checked: 0 lost/);

    const page = await (await fetch(gateway, { headers: { accept: 'text/html' } })).text();
    assert.equal((await fetch(new URL(/src="([^"]+\.js)"/.exec(page)![1], gateway))).status, 200);
    // A schema of this size is parsed in a separate process with a memory limit.
    const schema = `syntax = "proto3"; message M { ${Array.from({ length: 3000 }, (_, index) => `bool f${index}=${index + 1};`).join('')} }`;
    const body = JSON.stringify({ schemaType: 'PROTOBUF', schema });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    await eventually(
      async () => (await fetch(new URL('/subjects/a/versions', gateway), request)).ok,
      'the schema is taken',
    );
    const children = globSync(`/proc/${node.child.pid}/task/*/children`).map((path) => readFileSync(path, 'utf8'));
    assert.match(readFileSync(`/proc/${children.join('').split(' ')[0]}/cmdline`, 'utf8'), /work-on-schemas\.js/);

    await output(['stop']);
    assert.equal(await node.ended, 0);
    assert.doesNotMatch(node.printed, /using a JavaScript fallback for|Warning/);
  });

  test("loads AWS's credential provider", async (t) => {
    const user = newUser(t);
    if (user === null) return;
    const aws = await MockAws.start(t);
    const env = { ...user.env, ...aws.taskWithRole() };
    const { stdout, stderr } = await runCommand(user.program, ['backup', 'list', '--from', 's3://bucket'], { env });
    assert.deepEqual([stdout + stderr, aws.signers[0]], ['nothing to show\n', 'role-of-container-task token']);
  });

  test('runs as an Apache Kafka command when invoked through a symlink of that name', async (t) => {
    const user = newUser(t);
    if (user === null) return;
    const { program, cwd, env, output } = user;
    const [port, controller] = await freePorts(2);
    const properties = `process.roles=broker,controller\nnode.id=7\ncontroller.listener.names=CONTROLLER
listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}
controller.quorum.voters=7@127.0.0.1:${controller}\nlog.dirs=data\nmillrace.format.new.directories=true
millrace.metrics.listener=\nmillrace.http.listeners=\n`;
    writeFileSync(join(cwd, 'server.properties'), properties);
    const link = join(cwd, 'kafka-server-start.sh');
    symlinkSync(program, link);
    assert.match((await runCommand(link, [], { cwd, env })).stderr, /USAGE: kafka-server-start\.sh/);
    const started = await runCommand(link, ['-daemon', 'server.properties'], { cwd, env });
    assert.equal(started.code, 0, started.stderr);
    const pid = Number(readFileSync(join(cwd, 'logs/kafkaServer-7.pid'), 'utf8'));
    const log = () => readFileSync(join(cwd, 'logs/kafkaServer.out'), 'utf8');
    t.after(() => existsSync(`/proc/${pid}/cwd`) && process.kill(pid, 'SIGKILL'));
    try {
      await eventually(() => /serving on/.test(log()));
      await output(['kafka-server-stop', '--node-id', '7']);
      await eventually(() => /"msg":"stopped"/.test(log()));
    } catch (error) {
      assert.fail(`${error}\n${log()}`);
    }
  });

  test('repairs its unpacked files, and refuses a directory that other users can write to', async (t) => {
    const user = newUser(t);
    if (user === null) return;
    const { program, cwd, env, run, output, cache } = user;
    const version = `${manifest.version}\n`;
    assert.deepEqual(await Promise.all([output(['--version']), output(['--version'])]), [version, version]);
    const [folder] = globSync(join(cache, '*'));
    rmSync(join(folder, 'bin'), { recursive: true });
    writeFileSync(join(folder, 'dist/cli/commands.js'), 'throw 1');
    assert.equal(await output(['--version']), version);

    chmodSync(cache, 0o777);
    const refused = await run(['--version']);
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /^millrace: cannot unpack itself: other users can write to .*MILLRACE_UNPACK_DIR/);
    const MILLRACE_UNPACK_DIR = join(cwd, 'another place');
    mkdirSync(MILLRACE_UNPACK_DIR, { mode: 0o755 });
    assert.equal((await runCommand(program, ['--version'], { env: { ...env, MILLRACE_UNPACK_DIR } })).stdout, version);
  });
});
