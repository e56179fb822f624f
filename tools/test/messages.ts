/** The messages that a test process sends to the runner, as JSON lines. The runner sends it the paths of test files. */
import { inspect } from 'node:util';

/** The descriptor of the socket between them. Writes to it block, so no message is lost if the process dies. */
export const channelFd = 3;

/** An event of node:test, with the fields that the runner reads. */
export interface TestMessage {
  readonly type: `test:${string}`;
  readonly data: {
    readonly name?: string;
    readonly message?: string;
    readonly skip?: string | boolean | undefined;
    readonly todo?: string | boolean | undefined;
    readonly details?: { readonly type?: string; readonly error?: { readonly failureType?: string } };
  };
}

export interface FileEnd {
  readonly type: 'end';
  /** The reason why the file failed outside its tests, if it did. */
  readonly problem: string | null;
  /** Whether another file may run in this process. */
  readonly isReusable: boolean;
  readonly cpuSeconds: number;
}

/** Errors travel as the text that a reporter would print, because JSON and structured cloning drop their details. */
export function encodeMessage(message: TestMessage | FileEnd): string {
  const json = JSON.stringify(message, (key, value) => {
    if (key !== 'error' || value === undefined) return value;
    const text = inspect(value.code === 'ERR_TEST_FAILURE' ? value.cause : value, { breakLength: Infinity });
    return { text, failureType: value.failureType };
  });
  return `${json}\n`;
}

export function decodeMessage(line: string): TestMessage | FileEnd {
  return JSON.parse(line, (key, value) => (key === 'error' ? { ...value, ...printedAs(value.text) } : value));
}

/** Returns an object that a reporter prints as this text. */
export function printedAs(text: string): object {
  return { [inspect.custom]: () => text };
}
