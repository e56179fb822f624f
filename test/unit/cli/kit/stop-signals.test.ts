import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandSignals, forwardedSignalMs } from '#cli/kit/stop-signals.ts';

// Without a listener, a signal ends the process.
for (const [how, path] of [
  ['under npm, the forwarded copy of a Ctrl-C is ignored, and a later one ends the command', 'npm-cli.js'],
  ['without npm, any second Ctrl-C ends the command', undefined],
] as const) {
  test(how, (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    t.mock.property(process, 'env', { npm_execpath: path });
    const others = process.listeners('SIGINT');
    const own = () => process.listeners('SIGINT').filter((each) => !others.includes(each));
    using signals = new CommandSignals();
    own()[0]!('SIGINT');
    assert.deepEqual([signals.signal.aborted, signals.status], [true, 130]);
    assert.equal(own().length, path === undefined ? 0 : 1);
    t.mock.timers.tick(forwardedSignalMs());
    assert.equal(own().length, 0);
  });
}
