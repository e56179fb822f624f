import { CircleCheck, CircleHelp, Info, OctagonAlert, TriangleAlert } from 'lucide-preact';
import { denied, type HealthProblem, type HealthReport, isUnknown } from '../../../console/health/report.ts';
import { callApi } from '../../api.ts';
import { useData } from '../../data.ts';
import { useIsComplete } from '../../page-access.tsx';
import { Facts, Figure, Loading, Problem } from '../../parts.tsx';
import { count, pluralize, time } from '../../texts.ts';
import { Certificates, DeadLetters, Disks, LaggingGroups } from './cards.tsx';
import { Traffic } from './traffic.tsx';

const refreshMs = 5000;

export function OverviewPage() {
  const { value, problem } = useData(() => callApi<HealthReport>('/console/api/health'), [], refreshMs);
  return (
    <div class="overview">
      <h2 class="unseen">Overview</h2>
      <Problem text={problem} />
      {value === undefined && problem === '' && <Loading />}
      {value !== undefined && (
        <>
          <Health report={value} isStale={problem !== ''} />
          <Counts report={value} />
          <div class="panels">
            <LaggingGroups groups={value.groups} />
            <DeadLetters deadLetters={value.deadLetters} />
            <Disks brokers={value.brokers} />
            <Certificates certificates={value.certificates} atMs={value.atMs} />
          </div>
          <Traffic />
        </>
      )}
    </div>
  );
}

const icons = { critical: OctagonAlert, warning: TriangleAlert, unknown: CircleHelp, good: CircleCheck };
const maxProblems = 20;

/** `isStale`: the latest request has failed, so the report may no longer be true. */
function Health({ report, isStale }: { readonly report: HealthReport; readonly isStale: boolean }) {
  const isComplete = useIsComplete();
  const { problems, atMs, controllers } = report;
  const known = problems.filter(({ severity }) => severity !== 'unknown');
  const level = problems.at(0)?.severity ?? (isComplete && !isStale ? 'good' : 'unknown');
  const isRestricted = isUnknown(controllers) && controllers.unknown === denied.unknown;
  if (isRestricted && known.length === 0 && !isStale) return <RestrictedHealth problems={problems} />;
  const Icon = icons[level];
  const verdict = level === 'good' ? 'The cluster is healthy' : 'The health of the cluster is unknown';
  return (
    <section class={`health is-${level}`} aria-label="Health">
      <h3>
        <Icon /> {known.length > 0 ? `The cluster has ${pluralize(known.length, 'problem')}` : verdict}
        <small>as of {time(atMs).slice(11, 19)}</small>
      </h3>
      {level === 'good' && (
        <p>All brokers and controllers are up, all partitions are in sync, and no check has found a problem.</p>
      )}
      {problems.length > 0 && (
        <ul>
          {problems.slice(0, maxProblems).map((each) => (
            <Reason key={each.text} problem={each} />
          ))}
        </ul>
      )}
      {problems.length > maxProblems && <p>{count(problems.length - maxProblems)} less severe ones are not listed.</p>}
    </section>
  );
}

/** An application's user is not meant to check the cluster, so the denied checks are no cause for alarm. */
function RestrictedHealth({ problems }: Pick<HealthReport, 'problems'>) {
  const others = problems.filter(({ text }) => !text.endsWith(denied.unknown));
  return (
    <section class="health" aria-label="Health">
      <h3>
        <Info /> You see the topics and groups that your ACLs allow
      </h3>
      <p>The health of the whole cluster is not checked for you. {denied.unknown}</p>
      {others.length > 0 && (
        <ul>
          {others.map((each) => (
            <Reason key={each.text} problem={each} />
          ))}
        </ul>
      )}
    </section>
  );
}

function Reason({ problem: { text, link } }: { readonly problem: HealthProblem }) {
  return (
    <li>
      {text.split('`').map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}{' '}
      {link !== null && <a href={`#/${link.page}`}>{link.label}</a>}
    </li>
  );
}

function Counts({ report: { brokers, controllers, partitions, groups } }: { readonly report: HealthReport }) {
  const isComplete = useIsComplete();
  const atLeast = (visible: number): string =>
    isComplete ? count(visible) : visible === 0 ? '?' : `≥ ${count(visible)}`;
  const share = (up: number, all: number, note: string) => (
    <Figure note={note}>
      <span class={up < all ? 'bad' : ''}>{`${up} of ${all}`}</span>
    </Figure>
  );
  const active = isUnknown(controllers) ? undefined : controllers.find(({ isActive }) => isActive);
  const unhealthy = isUnknown(partitions) ? 0 : partitions.offline + partitions.underReplicated;
  return (
    <Facts
      facts={{
        Brokers: isUnknown(brokers) ? '?' : share(brokers.filter(({ isUp }) => isUp).length, brokers.length, 'are up'),
        Controllers: isUnknown(controllers)
          ? '?'
          : share(
              controllers.filter(({ isLost }) => !isLost).length,
              controllers.length,
              `node ${active?.id ?? '?'} is active`,
            ),
        Topics: isUnknown(partitions) ? (
          '?'
        ) : (
          <Figure note={`and ${atLeast(partitions.internalTopics)} internal`}>
            <a href="#/topics">{atLeast(partitions.topics)}</a>
          </Figure>
        ),
        Partitions: isUnknown(partitions) ? (
          '?'
        ) : (
          <Figure
            note={
              unhealthy > 0
                ? `${atLeast(partitions.offline)} offline, ${atLeast(partitions.underReplicated)} under-replicated`
                : isComplete
                  ? 'all healthy'
                  : 'that you may see'
            }
          >
            {atLeast(partitions.partitions)}
          </Figure>
        ),
        Groups: isUnknown(groups) ? '?' : <a href="#/groups">{atLeast(groups.count)}</a>,
      }}
    />
  );
}
