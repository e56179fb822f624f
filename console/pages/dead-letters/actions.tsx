/** What can be done with dead letters. Each asks first, and resolves to a sentence about the outcome, or to none. */
import { agreed } from '../../agreement.tsx';
import { ask } from '../../api.ts';
import { countOf } from '../../texts.ts';
import { type Letter, lettersAddress, type Spot } from './letter.tsx';

interface Replayed {
  readonly replayed: number;
  readonly alreadyReplayed: number;
  readonly gone: readonly unknown[];
  readonly skipped: readonly (Spot & { readonly reason: string })[];
  readonly targets: readonly { readonly topic: string; readonly count: number }[];
}

/** A sentence names so many of the skipped letters. */
const maxNamed = 3;

const askReplay = (topic: string, which: object) => ask<Replayed>(`${lettersAddress(topic)}/replays`, 'POST', which);

function skippedText({ skipped }: Replayed): string {
  const named = skipped
    .slice(0, maxNamed)
    .map(({ partition, offset, reason }) => ` ${partition}:${offset}: ${reason}.`);
  return skipped.length === 0 ? '' : `Skipped: ${countOf(skipped.length, 'letter')}.${named.join('')}`;
}

async function replay(topic: string, which: object): Promise<string> {
  const outcome = await askReplay(topic, which);
  const { replayed, alreadyReplayed, gone } = outcome;
  return [
    `Sent back: ${countOf(replayed, 'record')}.`,
    alreadyReplayed > 0 && `Sent back before: ${countOf(alreadyReplayed, 'record')}.`,
    gone.length > 0 && `No longer to be found: ${countOf(gone.length, 'record')}.`,
    skippedText(outcome),
  ]
    .filter(Boolean)
    .join(' ');
}

export async function sendOne(topic: string, letter: Letter): Promise<string> {
  const { partition, offset, retryTopic, source, replayedMs } = letter;
  const again = replayedMs !== null;
  const isAgreed = await agreed({
    title: again ? 'Send this record back once more?' : 'Send this record back?',
    action: 'Send it back',
    children: (
      <p class="name">
        {retryTopic === null
          ? `It is written to the end of ${source?.topic ?? 'its topic'}. Every group that reads this topic gets it again.`
          : `It is written to the retry topic ${retryTopic}, so only its group gets it again.`}
      </p>
    ),
  });
  return isAgreed ? replay(topic, { only: [{ partition, offset }], again }) : '';
}

/** `group` is empty for all groups. */
export async function sendAll(topic: string, group: string): Promise<string> {
  const which = group === '' ? {} : { group };
  const plan = await askReplay(topic, { ...which, dryRun: true });
  const targets = plan.targets.map((each) => `${each.topic} (${countOf(each.count, 'record')})`);
  const isAgreed = await agreed({
    title: `Send back all dead letters ${group === '' ? '' : `of ${group} `}in ${topic}?`,
    action: 'Send them back',
    children: (
      <>
        <p class="name">
          Targets: {targets.join(', ') || 'none'}. {skippedText(plan)}
        </p>
        <p>
          Those that were sent back before are left out. A record of a share group is written to the end of its topic,
          where every group gets it again. A record from a retry topic goes back there.
        </p>
      </>
    ),
  });
  return isAgreed ? replay(topic, which) : '';
}

export async function purge(topic: string, onlyReplayed: boolean): Promise<string> {
  const isAgreed = await agreed({
    title: `Delete ${onlyReplayed ? 'the letters that were sent back' : 'all dead letters'} in ${topic}?`,
    action: 'Delete them',
    children: (
      <p>
        {onlyReplayed
          ? 'In each partition the letters are deleted up to the first one that was not sent back.'
          : 'The letters of all groups are gone for good, also those that came after this page was shown.'}
      </p>
    ),
  });
  if (!isAgreed) return '';
  const { deleted } = await ask<{ deleted: number }>(`${lettersAddress(topic)}/purges`, 'POST', { onlyReplayed });
  return `Deleted: ${countOf(deleted, 'letter')}.`;
}
