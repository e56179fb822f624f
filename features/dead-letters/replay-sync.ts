/** The part of a mirror's topics task that copies the record of which dead letters were replayed. */

import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { deniedTopics } from '#client/listing.ts';
import { replaysTopic } from '#engine/base/feature-topics.ts';
import { namesText } from '../common/text/names-text.ts';
import { copyNotes } from './copy-notes.ts';
import { enableKey } from './letters.ts';

type Listed = ReadonlyMap<string, { readonly id: string | null }>;
type ListTopics = (client: Client, names: readonly string[]) => Promise<{ readonly topics: Listed }>;

interface ReplayMirror {
  /** Throws once the mirror's task must stop. */
  readonly local: Client;
  /** The promoted topics whose originals the source still has. */
  readonly watchedTopics: ReadonlySet<string>;
  ownTopics(): ReadonlyMap<string, { readonly configs: ReadonlyMap<string, string> }>;
  fromSource<T>(read: (source: Client) => Promise<T>): Promise<T>;
}

interface ReplayFindings {
  skip(sentence: string): void;
  about(subject: { readonly topic: string }): { block(sentence: string): void };
}

export class ReplaySync {
  private readonly context: ReplayMirror;
  private readonly listTopics: ListTopics;
  /** The notes before `offset` have been copied for the topics that `scope` identifies. */
  private progress = { scope: '', offset: 0 };

  constructor(context: ReplayMirror, listTopics: ListTopics) {
    this.context = context;
    this.listTopics = listTopics;
  }

  /**
   * @param listed all topics of the source.
   * @param followed the mirrored topics whose originals it has. Promoted ones count too, because a replay at the source
   * still writes to their queues, which may move later.
   */
  async run(listed: Listed, followed: readonly string[], findings: ReplayFindings): Promise<void> {
    const { context } = this;
    const own = context.ownTopics();
    if (own.has(replaysTopic)) return;
    const deadLetterTopics = followed.filter((name) => own.get(name)?.configs.get(enableKey) === 'true');
    if (!listed.has(replaysTopic)) return this.checkHidden(deadLetterTopics, findings);
    try {
      await this.copy(
        listed,
        [...new Set([...followed, ...context.watchedTopics])].sort(),
        deadLetterTopics.length > 0,
      );
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      for (const topic of deadLetterTopics) {
        const sentence = `The replay history of ${topic} is not copied, so its dead letters would be replayed again: ${error.message}`;
        findings.about({ topic }).block(sentence);
      }
    }
  }

  private async copy(listed: Listed, names: readonly string[], hasDeadLetters: boolean): Promise<void> {
    if (names.length === 0) return;
    const { context } = this;
    const here = (await this.listTopics(context.local, names)).topics;
    const ids = new Map(names.map((name) => [listed.get(name)?.id, here.get(name)?.id ?? undefined]));
    const existing = new Set(listed.values().map(({ id }) => id));
    // After a restore, the notes of a topic are under an ID that no longer exists.
    const idOf = (id: string) => (existing.has(id) || !hasDeadLetters ? ids.get(id) : id);
    const scope = JSON.stringify([listed.get(replaysTopic)!.id, hasDeadLetters, ...ids]);
    const fromOffset = scope === this.progress.scope ? this.progress.offset : 0;
    const destination = () => context.local;
    const offset = await context.fromSource((source) => copyNotes({ source, destination, fromOffset, idOf }));
    this.progress = { scope, offset };
  }

  /** The source denies access to a hidden topic whether or not it exists. */
  private async checkHidden(deadLetterTopics: readonly string[], findings: ReplayFindings): Promise<void> {
    if (deadLetterTopics.length === 0) return;
    if ((await this.context.fromSource((source) => deniedTopics(source, [replaysTopic]))).length === 0) return;
    findings.skip(
      `It is unknown which dead letters in ${namesText(deadLetterTopics)} were replayed. If the source runs Millrace, allow the mirror's user Read on ${replaysTopic}.`,
    );
  }
}
