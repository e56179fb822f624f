/** Terminals interpret control characters, and some logged text comes from clients. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is replaced
const controls = /[\u0000-\u0009\u000b-\u001f\u007f-\u009f]/g;

const plainWord = /^[\w.,:;@%+/[\]-]+$/;

function escapeControls(text: string): string {
  return text.replace(controls, (found) => `\\x${found.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

function formatValue(value: unknown): string {
  if (typeof value === 'string' && plainWord.test(value)) return value;
  return escapeControls(JSON.stringify(value));
}

function stackOf(value: unknown): string | null {
  const isError = typeof value === 'object' && value !== null && 'stack' in value && typeof value.stack === 'string';
  return isError ? escapeControls(value.stack as string) : null;
}

/**
 * Converts a log line from JSON to text for a terminal: `2026-12-23 10:57:45.120Z info coordinator: log directory
 * path=/data state=online`. The stacks of errors follow it.
 */
export function textLine(json: string): string {
  const { level, time, thread, msg, ...fields } = JSON.parse(json) as Record<string, unknown>;
  const words: string[] = [];
  const stacks: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    // Other fields may have keys that a client has chosen.
    const stack = name === 'err' || name === 'error' ? stackOf(value) : null;
    if (stack === null) words.push(` ${name}=${formatValue(value)}`);
    else stacks.push(`  ${stack.replaceAll('\n', '\n  ')}\n`);
  }
  const moment = String(time).replace('T', ' ');
  const text = escapeControls(String(msg ?? '')).replaceAll('\n', '\n  ');
  return `${moment} ${String(level).padEnd(5)} ${String(thread)}: ${text}${words.join('')}\n${stacks.join('')}`;
}
