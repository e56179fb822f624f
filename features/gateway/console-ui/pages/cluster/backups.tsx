import { callApi } from '../../api.ts';
import { useData } from '../../data.ts';
import { Card, Facts, Heading, Loaded, Problem, Tag, Time } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { bytes, count, pluralize, timeSpan } from '../../texts.ts';

/** The only details available for an encrypted backup. */
interface NamedBackup {
  readonly id: string;
  readonly takenAtMs: number;
}

interface Backup extends NamedBackup {
  readonly clusterId: string;
  readonly selection: readonly string[] | null;
  readonly topics: number;
  readonly sizeBytes: number;
  readonly addedBytes: number;
  readonly isComplete: boolean;
  readonly warningCount: number;
  readonly warnings: readonly string[];
}

/** An unreadable destination has only `address` and `problem`. */
interface Destination {
  readonly address: string;
  readonly problem?: string;
  readonly count?: number;
  /** Newest first. */
  readonly backups?: readonly Backup[];
  readonly encrypted?: readonly NamedBackup[];
  readonly unreadable?: readonly string[];
}

interface Backups {
  readonly clusterId: string;
  /** Ages use the gateway's clock. */
  readonly nowMs: number;
  readonly destinations: readonly Destination[];
}

export function BackupsPage() {
  const data = useData(() => callApi<Backups>('/console/api/backups'), [], 30_000);
  return (
    <>
      <Heading title="Backups">
        <code>millrace backup create</code> takes a backup, and <code>millrace backup restore</code> restores it.
      </Heading>
      <Loaded data={data}>
        {(all) =>
          all.destinations.length === 0 ? (
            <Card>
              <p>
                The console does not know where your backups are. Set <code>millrace.http.backups</code> to their
                directory or <code>s3://bucket/prefix</code>.
              </p>
            </Card>
          ) : (
            <>
              <NewestBackup {...all} />
              {all.destinations.map((each) => (
                <DestinationCard key={each.address} destination={each} all={all} />
              ))}
            </>
          )
        }
      </Loaded>
    </>
  );
}

const ageOf = ({ takenAtMs }: NamedBackup, nowMs: number): string => timeSpan(Math.max(0, nowMs - takenAtMs));

/** A backup of some topics, or of another cluster, must not make this cluster look safe. */
function NewestBackup({ clusterId, nowMs, destinations }: Backups) {
  const own = destinations
    .flatMap(({ backups = [] }) => backups)
    .filter((each) => each.clusterId === clusterId && each.isComplete)
    .sort((a, b) => b.takenAtMs - a.takenAtMs);
  const isAllRead = destinations.every((each) => each.backups !== undefined && each.backups.length === each.count);
  const [encrypted] = destinations.flatMap((each) => each.encrypted ?? []).sort((a, b) => b.takenAtMs - a.takenAtMs);
  const age = (backup: NamedBackup | undefined) =>
    backup === undefined ? <span class="bad">{isAllRead ? 'none' : '?'}</span> : `${ageOf(backup, nowMs)} old`;
  return (
    <Facts
      facts={{
        ...(encrypted !== undefined && { 'Newest encrypted backup': age(encrypted) }),
        ...((encrypted === undefined || own.length > 0) && {
          'Newest backup': age(own[0]),
          'Newest backup of all topics': age(own.find(({ selection }) => selection === null)),
        }),
      }}
    />
  );
}

function DestinationCard({ destination, all }: { readonly destination: Destination; readonly all: Backups }) {
  const { address, problem = '', count: total = 0, backups, encrypted = [], unreadable = [] } = destination;
  const rowOf = (backup: Backup | NamedBackup) => [
    <>
      <Time ms={backup.takenAtMs} />
      <code class="explanation name">{backup.id}</code>
    </>,
    <span class="together">{ageOf(backup, all.nowMs)}</span>,
    ...('clusterId' in backup ? contentsOf(backup) : [<Tag kind="plain">encrypted</Tag>, '', '', '']),
  ];
  const contentsOf = (backup: Backup) => [
    <span class="name">
      {backup.selection === null ? `all ${count(backup.topics)}` : backup.selection.join(', ')}{' '}
      {backup.clusterId !== all.clusterId && (
        <Tag kind="plain" title={backup.clusterId}>
          another cluster
        </Tag>
      )}
    </span>,
    bytes(backup.sizeBytes),
    bytes(backup.addedBytes),
    backup.warningCount === 0 ? (
      <Tag kind="good">none</Tag>
    ) : (
      <details>
        <summary>
          <Tag kind="warn">{backup.isComplete ? pluralize(backup.warningCount, 'warning') : 'incomplete'}</Tag>
        </summary>
        {backup.warnings.map((text) => (
          <p key={text} class="name">
            {text}
          </p>
        ))}
      </details>
    ),
  ];
  return (
    <Card title={address}>
      {[problem, ...unreadable].map((text) => (
        <Problem key={text} text={text} />
      ))}
      {backups !== undefined && (
        <Table
          heads={['Taken', 'Age', 'Topics', '#Size', '#Added', 'Warnings']}
          rows={[...backups, ...encrypted].sort((a, b) => b.takenAtMs - a.takenAtMs).map(rowOf)}
          empty={total === 0 ? 'There are no backups here.' : ''}
        />
      )}
      {backups !== undefined && total > backups.length + encrypted.length + unreadable.length && (
        <p class="soft">These are the newest of {count(total)}.</p>
      )}
    </Card>
  );
}
