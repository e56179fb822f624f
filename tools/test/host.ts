/**
 * The main module of a test process. It runs the files that the runner names, one after another. Each file gets its own
 * root test, and therefore its own top-level hooks. A file ends when the event loop is empty, just as its own process
 * would, so a late exception or a leaked handle belongs to the file that caused it.
 */
import { AsyncResource } from 'node:async_hooks';
import { readFileSync, readSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { before, mock, run, type TestContext } from 'node:test';
import type { TestEvent } from 'node:test/reporters';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { getHeapStatistics } from 'node:v8';
import { channelFd, encodeMessage, type FileEnd, type TestMessage } from './messages.ts';

/** Imported modules are never freed, and a large heap slows every collection, so a full process takes no more files. */
const maxHeapBytes = 400 * 2 ** 20;
const maxPathBytes = 4096;
const ticksPerSecond = 100;
const forwarded = /^test:(?:dequeue|complete|start|pass|fail|diagnostic)$/;
/** The runner prints the totals of all files instead. */
const total = /^(?:tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

/** `error` is documented, but missing from the type declarations for Node 24. */
type RootContext = TestContext & { readonly error: (Error & { readonly failureType?: string }) | null };

function send(message: TestMessage | FileEnd): void {
  writeFileSync(channelFd, encodeMessage(message));
}

/** Blocks until the runner names a file. Returns null if it has no more. */
function nextPath(): string | null {
  const buffer = Buffer.alloc(maxPathBytes);
  for (let length = 0; ; ) {
    const count = readSync(channelFd, buffer, length, buffer.length - length, null);
    if (count === 0) return null;
    length += count;
    if (buffer[length - 1] === 0x0a) return buffer.toString('utf8', 0, length - 1);
  }
}

/** The CPU time of this process and, on Linux, of the children that it has reaped. */
function cpuSecondsSoFar(): number {
  const { user, system } = process.cpuUsage();
  if (process.platform !== 'linux') return (user + system) / 1e6;
  // The program name in parentheses may contain any character.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return (user + system) / 1e6 + (Number(fields[13]) + Number(fields[14])) / ticksPerSecond;
}

/** The process-wide state that a file might change and the next one would inherit. */
function processState(): string {
  return JSON.stringify([process.cwd(), Object.entries(process.env).sort(), Object.keys(globalThis)]);
}

/** Binding keeps the call out of the previous file's asynchronous context, where the hook would join the old root. */
const startFile = AsyncResource.bind((path: string) => {
  const events = run({ files: [path], isolation: 'none' }) as AsyncIterable<TestEvent>;
  const root = new Promise<RootContext>((resolve) => before((context) => resolve(context as RootContext)));
  return { events, root };
});

async function runFile(path: string): Promise<Pick<FileEnd, 'problem' | 'isReusable'>> {
  const { events, root } = startFile(path);
  const stateBefore = processState();
  let [hasTests, hasFailures, isSuccess] = [false, false, false];
  for await (const event of events) {
    if (event.type === 'test:summary') isSuccess = event.data.success;
    if (!forwarded.test(event.type)) continue;
    if (event.type === 'test:diagnostic' && total.test(event.data.message)) continue;
    // A test named after the file is the placeholder that node:test adds to a file without tests.
    if (event.type !== 'test:diagnostic' && 'name' in event.data! && event.data.name === path) continue;
    hasTests ||= event.type === 'test:pass' || event.type === 'test:fail';
    hasFailures ||= event.type === 'test:fail';
    send(event as TestMessage);
  }
  mock.reset();
  syncBuiltinESMExports();
  // node:test ignores an import error that follows the file's first test. A second import throws the same error.
  let problem = await import(pathToFileURL(path).href).then(
    () => null,
    (error: unknown) => `could not be imported: ${inspect(error)}`,
  );
  // A failed top-level `after` hook has no event either.
  const { error } = await root;
  if (error?.failureType === 'hookFailed') {
    problem ??= `has a top-level hook that failed: ${inspect(error.cause)}`;
  }
  if (!hasTests) problem ??= 'declares no tests';
  if ((!isSuccess && !hasFailures) || process.exitCode) problem ??= 'failed outside its tests';
  const isClean = problem === null && !hasFailures && processState() === stateBefore;
  return { problem, isReusable: isClean && getHeapStatistics().used_heap_size < maxHeapBytes };
}

// The helpers remove their temporary directories and stop their children when the process exits.
// The runner sends SIGALRM, because tests emit SIGTERM to stop commands in this process.
process.once('SIGALRM', () => process.exit(1));
let countedSeconds = 0;
for (let path = nextPath(); path !== null; path = nextPath()) {
  // The previous file ended in a `beforeExit` event, which only fires again if the loop has had another turn.
  await new Promise(setImmediate);
  const end = await runFile(path);
  const cpuSeconds = cpuSecondsSoFar() - countedSeconds;
  countedSeconds += cpuSeconds;
  send({ type: 'end', ...end, cpuSeconds });
}
