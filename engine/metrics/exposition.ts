import { assert } from '../base/assert.ts';
import { type MetricDefinition, metricDefinition } from './catalog.ts';

export type ExpositionFormat = 'text' | 'openmetrics';

export const contentType: Readonly<Record<ExpositionFormat, string>> = {
  text: 'text/plain; version=0.0.4; charset=utf-8',
  openmetrics: 'application/openmetrics-text; version=1.0.0; charset=utf-8',
};

/** OpenMetrics for clients that accept it, as Prometheus does; Prometheus' older text format for all others. */
export function formatFor(accept: string | undefined): ExpositionFormat {
  return accept?.includes('application/openmetrics-text') === true ? 'openmetrics' : 'text';
}

export type Label = readonly [name: string, value: string];

export interface Sample {
  /** What follows the metric's name: `_bucket`, `_sum`, `_count`, `_info`, or nothing. */
  readonly suffix: string;
  readonly labels: readonly Label[];
  readonly value: number;
}

/** A metric with its samples. The parts of a histogram or summary are consecutive, with `_count` last. */
export interface MetricFamily extends Omit<MetricDefinition, 'labels'> {
  readonly samples: Sample[];
}

/** Collects the samples of metrics. */
export class Exposition {
  private readonly byName = new Map<string, MetricFamily>();
  private current: { readonly family: MetricFamily; readonly labels: readonly string[] } | undefined;

  /** Metrics without samples are left out. */
  get families(): MetricFamily[] {
    return [...this.byName.values()].filter(({ samples }) => samples.length > 0);
  }

  /** Starts a metric from the catalog. Call this only once per metric. */
  begin(name: string): this {
    const { labels, ...definition } = metricDefinition(name);
    assert(!this.byName.has(name), `${name} is written twice`);
    this.current = { family: { ...definition, samples: [] }, labels };
    this.byName.set(name, this.current.family);
    return this;
  }

  /**
   * Writes one sample of the metric. Labels have the order of the metric's definition; absent ones at the end are left
   * out.
   */
  sample(value: number, ...labels: readonly (string | number)[]): this {
    return this.part(this.current?.family.type === 'info' ? '_info' : '', value, labels);
  }

  /** Writes a metric that has one sample. */
  single(name: string, value: number): this {
    return this.begin(name).sample(value);
  }

  /** Writes one part of a histogram or a summary, with one more label if given. */
  part(suffix: string, value: number, values: readonly (string | number)[], more?: Label): this {
    const { current } = this;
    assert(current !== undefined, 'a sample without a metric');
    const labels = values.map((label, index): Label => [current.labels[index]!, String(label)]);
    if (more !== undefined) labels.push(more);
    current.family.samples.push({ suffix, labels, value });
    return this;
  }
}

/** A page in Prometheus' text format 0.0.4, or in OpenMetrics 1.0. */
export function renderFamilies(families: readonly MetricFamily[], format: ExpositionFormat): string {
  const isOpen = format === 'openmetrics';
  const lines: string[] = [];
  for (const family of families) {
    lines.push(headerOf(family, isOpen));
    for (const { suffix, labels, value } of family.samples) {
      const pairs = labels.map(([name, text]) => `${name}="${escapeLabel(text)}"`);
      lines.push(`${family.name}${suffix}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${formatNumber(value)}\n`);
    }
  }
  return `${lines.join('')}${isOpen ? '# EOF\n' : ''}`;
}

/** OpenMetrics headers use the family name without the samples' suffixes. The older format uses the sample name. */
function headerOf({ name, type, help }: MetricFamily, isOpen: boolean): string {
  const head = (shown: string, text: string, kind: string) => `# HELP ${shown} ${text}\n# TYPE ${shown} ${kind}\n`;
  if (isOpen) return head(type === 'counter' ? name.replace(/_total$/, '') : name, escapeLabel(help), type);
  return type === 'info' ? head(`${name}_info`, escapeHelp(help), 'gauge') : head(name, escapeHelp(help), type);
}

function escapeHelp(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');
}

function escapeLabel(text: string): string {
  return escapeHelp(text).replaceAll('"', '\\"');
}

function formatNumber(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
}
