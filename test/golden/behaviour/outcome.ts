/** Extracts and compares the parts of a command's or request's result that programs rely on. */
import { Scrape } from '../../support/nodes/read-metrics.ts';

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

/**
 * Scripts parse the text that Apache Kafka's tools print, so the shape of each line is a fact too: its words and
 * punctuation, without the numbers, IDs, dates and padding that differ between runs.
 */
export function toolOutcomeOf(status: number, output: string): Outcome {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  const isJson = (line: string) => /^[{[]/.test(line) && documentsIn(line).length > 0;
  const shapes = lines.filter((line) => !isJson(line)).map((line) => [`"${shapeOf(line)}"`, 'line']);
  return { ...outcomeOf(status, lines.filter(isJson).join('\n')), ...Object.fromEntries(shapes) };
}

function shapeOf(line: string): string {
  return line
    .replace(/[\w+/]{86}==/g, 'HMAC')
    .replace(/(?<![\w-])[\w-]{22}(?![\w-])/g, (word) => (isWords(word) ? word : 'ID'))
    .replace(/(?<!\w)-?(\d+(\.\d+)*|NaN|Infinity)|\d+/g, '0')
    .replace(/\s+/g, ' ')
    .trim();
}

/** Tells names such as `CurrentTransactionStartOffset` or `CURRENT-OFFSET` from random IDs of the same length. */
function isWords(text: string): boolean {
  return /^([A-Z_-]+|[a-z_-]+|[a-z]*([A-Z][a-z]{2,})+)$/.test(text);
}

/** The facts of a metrics page are the type of each family, and the label names of each kind of sample. */
export function metricsOutcomeOf(status: number, page: string): Outcome {
  const { types, samples } = new Scrape(page);
  const series = samples.map(({ name, labels }) => [`${name}{${Object.keys(labels).sort()}}`, 'sample']);
  return { status: String(status), ...Object.fromEntries([...types, ...series]) };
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
