/** How a node reports loss or damage. */
import assert from 'node:assert/strict';
import { alerts } from '#cli/millrace/dashboards/alerts.ts';
import { Scrape } from './read-metrics.ts';

/** The alerts that fire at once report loss or damage, and each needs one of these metrics to be above 0. */
const lossMetrics = new Set(
  alerts
    .filter(({ forMinutes }) => forMinutes === 0)
    .flatMap(({ expression }) => expression.match(/\b(millrace|kafka)_(?!build_info)\w+/g) ?? []),
);
const lossWords =
  /"level":"?(error|fatal)|\b(lost|(?<!accept-metadata-)loss|lose|damage|corrupt|set aside|abandon|fork)/i;

/** The names of the metrics on this page that report loss or damage. Asserts that the page has all that could. */
export function raisedLossMetrics(text: string): string[] {
  assert.ok(lossMetrics.size > 0);
  for (const name of lossMetrics) assert.ok(text.includes(`# TYPE ${name} `), `${name} is exported`);
  const page = new Scrape(text);
  return [...lossMetrics].filter((name) => page.sum(name) > 0);
}

/** The lines of a node's log that report loss or damage, or match `more`. Asserts that the log has its start. */
export function lossLines(log: string, more?: RegExp): string[] {
  assert.match(log, /serving on/);
  // A node logs all of its counters when it stops.
  const lines = log.replace(/"\w+":0\b/g, '').split('\n');
  return lines.filter((line) => lossWords.test(line) || more?.test(line));
}
