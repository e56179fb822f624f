/**
 * Runs the tests of the addons under AddressSanitizer and UndefinedBehaviorSanitizer. It needs gcc, and MIT Kerberos for
 * the tests of kerberos.c. Node itself is not instrumented, and leaks are not reported.
 */
import assert from 'node:assert/strict';
import { execFileSync, type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { addonNames, headers } from '#native/build.ts';
import { repositoryRoot } from '../source-files.ts';

const unitFiles = [
  'native-bindings/native-codecs',
  'native-bindings/checksum',
  'native-bindings/descriptors',
  'native-bindings/record-walk',
  'native-bindings/writes',
  'engine/io/disk/disk-contract',
  'engine/io/disk/durable-operations',
  'engine/io/disk/gathered-writes',
  'engine/io/net/ended-thread',
  'engine/io/net/hand-over',
  'engine/io/net/handshakes',
  'engine/io/net/listener',
  'engine/io/net/moving-tls',
  'engine/io/net/native-sockets',
  'engine/io/net/revocation',
  'engine/io/net/tls',
  'engine/io/net/tls-like-java',
].map((name) => `test/unit/${name}.test.ts`);

/** This file also starts a whole broker. Its other tests mostly exercise Java, kcat and the commands. */
const kerberosFile = 'test/engine/security/kerberos.test.ts';
const kerberosTests = [
  'ACLs apply to the mapped principal, on connections to several shards',
  'callers of the gateway authenticate with their Kerberos passwords',
  'rejects a replayed ticket, and a last message without the session key',
  'corrupt messages never authenticate another principal',
];

const sanitizers = ['-fsanitize=address,undefined,float-cast-overflow', '-fno-sanitize-recover=all'];
const flags = [...sanitizers, '-O1', '-g1', '-fno-omit-frame-pointer', '-shared', '-fPIC', '-fvisibility=hidden'];
/** Node allocates a lot, and with the defaults spends much of its time on recording that. */
const cheaperAllocation = 'malloc_context_size=2:quarantine_size_mb=32';
/** This outlasts the test runner's deadline in CI, so that the runner can name a test that hangs. */
const timeoutMs = 1_200_000;

/** Returns the path of the addon. */
function compile(source: string, folder: string): string {
  const addon = join(folder, `${basename(source, '.c')}.node`);
  execFileSync('gcc', [...flags, '-I', headers(), '-o', addon, source], { cwd: repositoryRoot, stdio: 'inherit' });
  const bytes = readFileSync(addon);
  for (const call of ['__asan_report_', '__ubsan_handle_']) assert.ok(bytes.includes(call), `${source} lacks ${call}`);
  return addon;
}

function runNode(parameters: readonly string[], folder: string): SpawnSyncReturns<string> {
  // Reports go to files, because a test may ignore the output and the exit status of a process that it starts.
  const reports = `log_path=${join(folder, 'report')}`;
  const env = {
    ...process.env,
    LD_PRELOAD: execFileSync('gcc', ['-print-file-name=libasan.so'], { encoding: 'utf8' }).trim(),
    ASAN_OPTIONS: `${reports}:detect_leaks=0:handle_abort=1:allocator_may_return_null=1:${cheaperAllocation}`,
    // Beside AddressSanitizer, gcc's UndefinedBehaviorSanitizer prints to stderr. Its abort then causes a report.
    UBSAN_OPTIONS: `${reports}:abort_on_error=1`,
    NODE_OPTIONS: `--require ${JSON.stringify(join(import.meta.dirname, 'preload.ts'))}`,
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? join(tmpdir(), 'node-compile-cache'),
    MILLRACE_SANITIZED_ADDONS: folder,
    MILLRACE_REQUIRE_PEERS: '1',
  };
  const options = { cwd: repositoryRoot, env, encoding: 'utf8', timeout: timeoutMs, maxBuffer: 2 ** 28 } as const;
  return spawnSync(process.execPath, parameters, options);
}

/** Returns the text of the reports, and deletes them. */
function takeReports(folder: string): string {
  const files = globSync('report.*', { cwd: folder }).map((name) => join(folder, name));
  const text = files.map((file) => readFileSync(file, 'utf8')).join('\n');
  for (const file of files) rmSync(file);
  return text;
}

function assertFaultsAreReported(folder: string): void {
  const addon = compile('tools/sanitizers/faults.c', folder);
  for (const [call, report] of [
    ['readBeyond', /heap-buffer-overflow/],
    ['overflow', /__ubsan_handle_add_overflow/],
  ] as const) {
    const { stderr } = runNode(['-e', `require(${JSON.stringify(addon)}).${call}(Buffer.from('abc'))`], folder);
    const reports = takeReports(folder);
    assert.match(reports, report, `the deliberate fault in ${call} was not reported\n${stderr}${reports}`);
  }
}

/** Returns the output of the tests. */
function runTests(parameters: readonly string[], folder: string): string {
  const { status, error, stdout, stderr } = runNode(parameters, folder);
  const reports = takeReports(folder);
  if (status !== 0 || reports !== '') {
    process.stdout.write(stdout + stderr + reports);
    throw new Error('tests failed under the sanitizers, or a sanitizer reported a fault', { cause: error });
  }
  return stdout;
}

function run(folder: string): void {
  for (const file of unitFiles) assert.ok(existsSync(join(repositoryRoot, file)), `${file} does not exist`);
  const sources = globSync('native-bindings/*.c', { cwd: repositoryRoot });
  assert.deepEqual(sources.map((source) => basename(source, '.c')).sort(), addonNames.toSorted());
  assertFaultsAreReported(folder);
  const addons = sources.map((source) => compile(source, folder));

  const ofUnits = runTests(['tools/test/main.ts', ...unitFiles], folder);
  const patterns = kerberosTests.map((title) => `--test-name-pattern=${title}`);
  const ofKerberos = runTests(['--test-reporter=spec', ...patterns, kerberosFile], folder);
  for (const title of kerberosTests) assert.ok(ofKerberos.includes(`✔ ${title}`), `this test did not run: ${title}`);

  const mapped = new Set(readFileSync(join(folder, 'mapped'), 'utf8').split('\n'));
  for (const addon of addons) assert.ok(mapped.has(addon), `no test loaded the instrumented ${basename(addon)}`);
  for (const path of mapped) assert.ok(!path.includes('/native-bindings/prebuilt/'), `a test loaded ${path}`);
  const passed = Number(/^ℹ pass (\d+)$/m.exec(ofUnits)![1]) + kerberosTests.length;
  process.stdout.write(`${passed} tests passed with ${addons.length} instrumented addons, and no fault was reported\n`);
}

const scratch = realpathSync(mkdtempSync(join(tmpdir(), 'millrace-sanitizers-')));
try {
  run(scratch);
} finally {
  rmSync(scratch, { recursive: true });
}
