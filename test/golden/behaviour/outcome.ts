/** Extracts and compares the parts of a command's or request's result that programs rely on. */

/**
 * Facts by name: `status` is the exit code or HTTP status, and a JSON path such as `$[].lag` has the types of its values,
 * separated by `|`. Error codes keep their values.
 */
export type Outcome = Readonly<Record<string, string>>;

export function outcomeOf(status: number, output: string): Outcome {
  const facts = new Map([['status', new Set([String(status)])]]);
  const visit = (value: unknown, path: string): void => {
    const type = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
    const fact = type === 'number' && /\.(error_code|errorCode)$/.test(path) ? String(value) : type;
    facts.set(path, (facts.get(path) ?? new Set<string>()).add(fact));
    if (type !== 'array' && type !== 'object') return;
    for (const [key, each] of Object.entries(value!)) visit(each, type === 'array' ? `${path}[]` : `${path}.${key}`);
  };
  const whole = documentsIn(output);
  for (const document of whole.length > 0 ? whole : output.split('\n').flatMap(documentsIn)) {
    visit(document, whole.length > 0 ? '$' : 'line');
  }
  return Object.fromEntries(Array.from(facts, ([name, values]) => [name, [...values].sort().join('|')]));
}

/** Parses the text as one JSON document. Returns an empty list if it is not JSON. */
function documentsIn(text: string): unknown[] {
  try {
    return [JSON.parse(text)];
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

/** New fields are compatible, and so is a value where the recording has only null, which reveals no type. */
export function differences(recorded: Outcome, current: Outcome): string[] {
  return Object.entries(recorded).flatMap(([name, before]) => {
    const now = current[name];
    if (now === undefined) return `${name} is gone`;
    const isKnown = now !== 'null' && now.split('|').every((each) => before.split('|').includes(each));
    return before === 'null' || isKnown ? [] : `${name} was ${before}, is ${now}`;
  });
}
