import { path } from '../addresses.ts';
import { callApi } from '../api.ts';
import { Chart } from '../chart.tsx';
import { useData } from '../data.ts';
import { useIsComplete } from '../page-access.tsx';
import { Card, Facts, Loading, Problem, Tag } from '../parts.tsx';
import { Table } from '../table.tsx';
import { bytes, count, duration } from '../texts.ts';

interface Overview {
  readonly version: string;
  readonly clusterId: string;
  readonly nodes: readonly {
    readonly id: number;
    readonly address: string;
    readonly rack: string | null;
    readonly controller: string | null;
    readonly leads: number;
    readonly replicas: number;
  }[];
  readonly downNodes: Overview['nodes'];
  readonly quorum: readonly { readonly id: number; readonly role: string; readonly lag: number }[];
  readonly isQuorumDenied?: true;
  readonly topics: number;
  readonly partitions: number;
  readonly outOfSync: number;
  readonly leaderless: number;
}

interface Sample {
  readonly atMs: number;
  readonly recordsIn: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly produceP50: number;
  readonly produceP99: number;
}

const refreshMs = 5000;

export function OverviewPage() {
  const { value, problem } = useData(() => callApi<Overview>('/console/api/overview'), [], refreshMs);
  const traffic = useData(() => callApi<readonly Sample[]>('/console/api/traffic'), [], refreshMs);
  return (
    <>
      <h2>Overview</h2>
      <Problem text={problem} />
      {value === undefined && problem === '' && <Loading />}
      {value !== undefined && <Health overview={value} />}
      {(traffic.value?.length ?? 0) > 1 && <Traffic samples={traffic.value!} />}
    </>
  );
}

function Health({ overview }: { readonly overview: Overview }) {
  const isComplete = useIsComplete();
  const { nodes, downNodes, quorum, topics, partitions, outOfSync, leaderless, clusterId, version } = overview;
  const atLeast = (visible: number): string =>
    isComplete ? count(visible) : visible === 0 ? '?' : `≥ ${count(visible)}`;
  const isWell = outOfSync === 0 && leaderless === 0;
  return (
    <>
      <Facts
        facts={{
          Partitions: isWell ? (
            <span class={isComplete ? 'good' : 'soft'}>{isComplete ? 'all healthy' : 'unknown'}</span>
          ) : (
            <span class="bad">{atLeast(leaderless + outOfSync)} unhealthy</span>
          ),
          ...(downNodes.length > 0 && { Brokers: <span class="bad">{downNodes.length} down</span> }),
          Offline: leaderless === 0 ? atLeast(0) : <a href="#/elections">{atLeast(leaderless)}</a>,
          'Under-replicated': atLeast(outOfSync),
          'Topics · partitions': `${atLeast(topics)} · ${atLeast(partitions)}`,
        }}
      />
      <Card title="Brokers">
        <Table
          heads={['Node', 'Address', 'Rack', 'Controller', '#Leaders', '#Replicas']}
          rows={[...nodes, ...downNodes]
            .sort((a, b) => a.id - b.id)
            .map(({ id, address, rack, controller, leads, replicas }) => [
              <a href={`#${path`/brokers/${id}`}`} aria-label={`Settings of broker ${id}`}>
                {id}
              </a>,
              <>
                {address} {downNodes.some((each) => each.id === id) && <Tag kind="bad">down</Tag>}
              </>,
              rack ?? '',
              controller === null ? '' : <span class="tag">{controller}</span>,
              atLeast(leads),
              atLeast(replicas),
            ])}
          empty="No broker is responding."
        />
      </Card>
      <Card title="Controller quorum">
        <Table
          heads={['Node', 'Role', '#Lag']}
          rows={quorum.map(({ id, role, lag }) => [id, role, count(lag)])}
          empty={overview.isQuorumDenied ? 'The quorum, the traffic and sizes need Describe on the cluster.' : ''}
        />
      </Card>
      <p class="soft">
        Cluster {clusterId}, Millrace {version}
      </p>
    </>
  );
}

function Traffic({ samples }: { readonly samples: readonly Sample[] }) {
  const atMs = samples.map((sample) => sample.atMs);
  const line = (name: string, key: keyof Sample) => ({ name, values: samples.map((sample) => sample[key]) });
  return (
    <div class="charts">
      <Chart
        title="Records produced per second"
        atMs={atMs}
        lines={[line('records', 'recordsIn')]}
        show={(value) => count(Math.round(value))}
      />
      <Chart
        title="Bytes per second"
        atMs={atMs}
        lines={[line('in', 'bytesIn'), line('out', 'bytesOut')]}
        show={bytes}
      />
      <Chart
        title="Produce latency"
        atMs={atMs}
        lines={[line('median', 'produceP50'), line('99 %', 'produceP99')]}
        show={duration}
      />
    </div>
  );
}
