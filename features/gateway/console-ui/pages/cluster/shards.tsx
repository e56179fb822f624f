import { callApi } from '../../api.ts';
import { useData } from '../../data.ts';
import { Bar, Card, Loaded, OmittedNotice } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count } from '../../texts.ts';

interface Shard {
  readonly shard: number;
  readonly busy: number;
  readonly requests: number;
  readonly connections: number;
}

interface BrokerShards {
  readonly id: number;
  /** Null for Apache Kafka, and absent if the broker does not respond. */
  readonly shards?: readonly Shard[] | null;
}

export function Shards() {
  const data = useData(() => callApi<readonly BrokerShards[]>('/console/api/shards'), [], 2000);
  const rowsOf = ({ id, shards }: BrokerShards) =>
    (shards ?? []).map(({ shard, busy, requests, connections }) => [
      id,
      shard,
      <Bar share={Math.min(1, busy)} label={`Load of shard ${shard} on broker ${id}`} isUsage />,
      count(Math.round(requests)),
      count(connections),
    ]);
  const idsWith = (brokers: readonly BrokerShards[], missing: null | undefined): string[] =>
    brokers.filter(({ shards }) => shards === missing).map(({ id }) => String(id));
  return (
    <Card title="Shards">
      <p class="soft">
        A shard is a thread with its own partitions and connections. A broker starts more of them under load.
      </p>
      <Loaded data={data}>
        {(brokers) => (
          <>
            <Table
              heads={['Broker', 'Shard', 'Busy', '#Requests/s', '#Connections']}
              rows={brokers.flatMap(rowsOf)}
              empty=""
            />
            <OmittedNotice
              reason="Only Millrace has shards, and these brokers report none"
              names={idsWith(brokers, null)}
            />
            <OmittedNotice reason="These brokers are not responding" names={idsWith(brokers, undefined)} />
          </>
        )}
      </Loaded>
    </Card>
  );
}
