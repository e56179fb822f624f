/** Runs the `millrace` command in the test's process, which is much cheaper than spawning it. */
import assert from 'node:assert/strict';
import { Readable, Writable } from 'node:stream';
import { runCommand } from '#cli/kit/run-command.ts';
import { run } from '#cli/millrace/main.ts';
import '../nodes/no-cloud-credentials.ts';

export class InProcessCli {
  private readonly server: string;

  constructor(server: string) {
    this.server = server;
  }

  /** Starts a command. `printed` accumulates both output streams. Single quotes group words into one argument. */
  begin(line: string): { readonly printed: { text: string }; readonly ended: Promise<number> } {
    const printed = { text: '' };
    const out = new Writable({
      write(chunk, _encoding, done) {
        printed.text += chunk;
        done();
      },
    });
    const words = line.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", ''));
    const streams = { stdin: Readable.from([]), stdout: out, stderr: out };
    return { printed, ended: runCommand(run, [...words, '--server', this.server], streams) };
  }

  /** Asserts the command's exit status, and returns its output. */
  async run(line: string, status = 0): Promise<string> {
    const { printed, ended } = this.begin(line);
    assert.equal(await ended, status, printed.text);
    return printed.text;
  }
}
