/** The dashboard for Grafana. In a query, `{}` stands for the chosen cluster and nodes, and `{*}` for all its nodes. */
type Query = readonly [expression: string, legend: string];

interface Panel {
  readonly title: string;
  readonly unit: string;
  readonly queries: readonly Query[];
}

interface Figure {
  readonly title: string;
  readonly expression: string;
  /** Values outside this half-open range are shown in red. */
  readonly good: readonly [from: number, to: number];
}

const rate = (metric: string): string => `rate(${metric}[$__rate_interval])`;
const topics = (name: string, filter: string): string =>
  rate(`kafka_server_brokertopicmetrics_${name}_total{${filter},}`);
const replicas = 'kafka_server_replicamanager_';
const controller = 'kafka_controller_kafkacontroller_';
const node = '{{instance}}';
const panel = (title: string, unit: string, ...queries: Query[]): Panel => ({ title, unit, queries });

const figures: readonly Figure[] = [
  { title: 'Brokers', expression: `max(${controller}activebrokercount{*})`, good: [1, Number.MAX_SAFE_INTEGER] },
  { title: 'Fenced brokers', expression: `max(${controller}fencedbrokercount{*})`, good: [0, 1] },
  { title: 'Active controllers', expression: `sum(${controller}activecontrollercount{*})`, good: [1, 2] },
  { title: 'Offline partitions', expression: `max(${controller}offlinepartitionscount{*})`, good: [0, 1] },
  { title: 'Below min.insync.replicas', expression: `sum(${replicas}underminisrpartitioncount{*})`, good: [0, 1] },
  { title: 'Under-replicated', expression: `sum(${replicas}underreplicatedpartitions{*})`, good: [0, 1] },
];

function latency(request: string): Query {
  const buckets = rate(`millrace_request_duration_seconds_bucket{request="${request}",}`);
  return [`histogram_quantile(0.99, sum by (instance, le) (${buckets}))`, node];
}

const rows: Readonly<Record<string, readonly Panel[]>> = {
  Traffic: [
    panel('Bytes in', 'Bps', [topics('bytesin', 'topic=""'), node]),
    panel('Bytes out', 'Bps', [topics('bytesout', 'topic=""'), node]),
    panel('Records in', 'cps', [topics('messagesin', 'topic=""'), node]),
    panel('Bytes in, top 10 topics', 'Bps', [
      `topk(10, sum by (topic) (${topics('bytesin', 'topic!=""')}))`,
      '{{topic}}',
    ]),
    panel('Bytes out, top 10 topics', 'Bps', [
      `topk(10, sum by (topic) (${topics('bytesout', 'topic!=""')}))`,
      '{{topic}}',
    ]),
    panel('Replication bytes in', 'Bps', [rate('kafka_server_brokertopicmetrics_replicationbytesin_total{}'), node]),
  ],
  Groups: [
    panel(
      'Consumer lag in seconds, top 10 groups',
      's',
      ['topk(10, max by (consumergroup) (kafka_consumergroup_max_lag_seconds{*}))', '{{consumergroup}}'],
      ['topk(10, max by (sharegroup) (kafka_sharegroup_max_lag_seconds{*}))', '{{sharegroup}} (share)'],
    ),
    panel(
      'Consumer lag in records, top 10 groups',
      'short',
      ['topk(10, sum by (consumergroup) (kafka_consumergroup_lag_sum{*}))', '{{consumergroup}}'],
      ['topk(10, sum by (sharegroup) (kafka_sharegroup_lag_sum{*}))', '{{sharegroup}} (share)'],
    ),
    panel(
      'Rebalances',
      'cps',
      [`sum(${rate('kafka_server_group_coordinator_metrics_group_completed_rebalance_count{}')})`, 'classic protocol'],
      [`sum(${rate('kafka_server_group_coordinator_metrics_consumer_group_rebalance_count{}')})`, 'consumer protocol'],
    ),
  ],
  Requests: [
    panel('Requests', 'reqps', [
      `sum by (request) (${rate('kafka_network_requestmetrics_requests_total{request!="Fetch",}')})`,
      '{{request}}',
    ]),
    panel('Response errors', 'cps', [
      `sum by (request, error) (${rate('kafka_network_requestmetrics_errors_total{error!="NONE",}')})`,
      '{{request}} {{error}}',
    ]),
    panel('Produce latency, p99', 's', latency('Produce')),
  ],
  Replicas: [
    panel('Leaders', 'short', [`${replicas}leadercount{}`, node]),
    panel('Under-replicated partitions', 'short', [`${replicas}underreplicatedpartitions{}`, node]),
    panel('ISR shrinks', 'cps', [rate(`${replicas}isrshrinks_total{}`), node]),
  ],
  Disks: [
    panel('Disk usage', 'percentunit', [
      '1 - millrace_log_directory_usable_bytes{} / millrace_log_directory_total_bytes{}',
      `${node} {{logDirectory}}`,
    ]),
    panel('Size including replicas, top 10 topics', 'bytes', [
      'topk(10, sum by (topic) (kafka_log_log_size{}))',
      '{{topic}}',
    ]),
    panel(
      'Disk I/O',
      'Bps',
      [rate('kafka_server_kafkaserver_linux_disk_read_bytes{}'), `${node} read`],
      [rate('kafka_server_kafkaserver_linux_disk_write_bytes{}'), `${node} written`],
    ),
  ],
  Nodes: [
    panel('Busiest shard', 'percentunit', [`max by (instance) (${rate('millrace_shard_busy_seconds_total{}')})`, node]),
    panel('Memory', 'bytes', ['process_resident_memory_bytes{}', node]),
    panel('Connections', 'short', ['sum by (instance) (kafka_server_socket_server_metrics_connection_count{})', node]),
  ],
};

const datasource = { type: 'prometheus', uid: '$datasource' };
const gridWidth = 24;
const [figureHeight, panelHeight, panelsPerLine] = [4, 8, 3];

function targetsOf(queries: readonly Query[]): object[] {
  return queries.map(([expression, legendFormat], at) => ({
    refId: String.fromCharCode(65 + at),
    datasource,
    expr: expression.replaceAll('{*}', '{job="$job"}').replace(/(?<=[{,])\}/g, 'job="$job",instance=~"$instance"}'),
    legendFormat,
  }));
}

function figurePanel({ title, expression, good: [from, to] }: Figure, at: number): object {
  const w = gridWidth / figures.length;
  const steps = [
    { color: 'red', value: null },
    { color: 'green', value: from },
    { color: 'red', value: to },
  ];
  return {
    type: 'stat',
    title,
    datasource,
    gridPos: { x: at * w, y: 0, w, h: figureHeight },
    targets: targetsOf([[expression, title]]),
    fieldConfig: {
      defaults: { color: { mode: 'thresholds' }, thresholds: { mode: 'absolute', steps } },
      overrides: [],
    },
    options: { reduceOptions: { calcs: ['lastNotNull'] }, graphMode: 'none' },
  };
}

function* rowPanels(): Generator<object> {
  const w = gridWidth / panelsPerLine;
  let y = figureHeight;
  for (const [title, panels] of Object.entries(rows)) {
    yield { type: 'row', title, collapsed: false, gridPos: { x: 0, y, w: gridWidth, h: 1 }, panels: [] };
    for (const [at, each] of panels.entries()) {
      const line = Math.floor(at / panelsPerLine);
      yield {
        type: 'timeseries',
        title: each.title,
        datasource,
        gridPos: { x: (at % panelsPerLine) * w, y: y + 1 + line * panelHeight, w, h: panelHeight },
        targets: targetsOf(each.queries),
        fieldConfig: { defaults: { unit: each.unit, min: 0 }, overrides: [] },
        options: { legend: { displayMode: 'list', placement: 'bottom' }, tooltip: { mode: 'multi', sort: 'desc' } },
      };
    }
    y += 1 + Math.ceil(panels.length / panelsPerLine) * panelHeight;
  }
}

/** A file for Grafana's import, or for its provisioning. */
export function dashboardFile(): string {
  // `refresh: 2` reloads the variable's values whenever the time range changes.
  const choice = { type: 'query', datasource, refresh: 2, sort: 1 };
  const all = { multi: true, includeAll: true, allValue: '.*', current: { text: 'All', value: '$__all' } };
  const list = [
    { name: 'datasource', label: 'Prometheus', type: 'datasource', query: 'prometheus' },
    { name: 'job', label: 'Cluster', query: 'label_values(millrace_build_info, job)', ...choice },
    {
      name: 'instance',
      label: 'Nodes',
      query: 'label_values(millrace_build_info{job="$job"}, instance)',
      ...choice,
      ...all,
    },
  ];
  const dashboard = {
    uid: 'millrace',
    title: 'Millrace',
    tags: ['millrace', 'kafka'],
    schemaVersion: 39,
    time: { from: 'now-3h', to: 'now' },
    refresh: '30s',
    graphTooltip: 1,
    templating: { list },
    panels: [...figures.map(figurePanel), ...rowPanels()].map((each, at) => ({ id: at + 1, ...each })),
  };
  return `${JSON.stringify(dashboard, null, 2)}\n`;
}
