/**
 * What a node tells its operator about lost or conflicting metadata, in its log, in `/healthz` and through the commands.
 * A text claims only what is proven, and no advice overwrites or deletes a copy.
 */
import type { LogLoss, LossCause } from '../raft/loss-states.ts';
import type { Conflict, Wait } from '../raft/types.ts';
import type { MetadataSummary } from './metadata-summary.ts';
import { lossMarkerName, metadataLogDirectory } from './raft-startup.ts';

const maxNamedTopics = 5;

function acceptCommand(directory: string): string {
  return `millrace node accept-metadata-loss ${/^[\w./-]+$/.test(directory) ? directory : `'${directory}'`}`;
}

function acceptAdvice(directory: string): string {
  return `To go on without these records, which may discard topics and ACLs, run this on its machine: ${acceptCommand(directory)}`;
}

function restoreSteps(source: string): string {
  return `stop the controllers, move the ${metadataLogDirectory} of each aside, out of its log directory, and restore it from ${source}`;
}

function startAdvice(directory: string, cause: LossCause['kind']): string {
  const start = 'Start the other controllers: the quorum goes on with the best copy once all of them have reported.';
  if (cause !== 'empty-disk') return `${start} ${acceptAdvice(directory)}`;
  return `${start} If one will never start, go on without whatever only it has, by running this on this machine: ${acceptCommand(directory)}`;
}

/** Completes a sentence about a controller. */
export function doubtText(cause: LossCause['kind']): string {
  return cause === 'empty-disk' ? 'has no metadata yet' : 'may have lost its vote or committed metadata';
}

/** For a command that sees the node's files, but not what the node waits for. */
export function metadataLossAdvice(directory: string, { cause }: LogLoss): string {
  const start = 'Start any absent controller: the quorum goes on with the best copy once all have reported.';
  if (cause.kind === 'bad-records')
    return `${start} It may be that none has an intact one. ${badRecordsAdvice(directory)}`;
  return `This node's log says what it waits for. ${startAdvice(directory, cause.kind)}`;
}

/** For a controller whose log has bad records before intact ones. */
export function badRecordsAdvice(directory: string): string {
  return `To recover them, ${restoreSteps("a copy of a broker's, or from a backup")}. ${acceptAdvice(directory)}`;
}

export function waitText(wait: Wait, directory: string): string {
  const log = `${directory}/${metadataLogDirectory}`;
  const doubt = `this controller ${doubtText(wait.cause)} in ${log}`;
  switch (wait.kind) {
    case 'absent-voters':
      return `${doubt}, and waits for a leader or for node ${wait.ids.join(' and ')}. ${startAdvice(directory, wait.cause)}`;
    case 'longer-on-broker':
      return `${doubt}, and broker ${wait.id} has a longer metadata log than every controller: it has ${wait.brokerOffset} committed records, and the best controller has ${wait.bestOffset}. Check that every node has the right volume. To keep the broker's metadata, ${restoreSteps("a copy of that broker's")}. ${acceptAdvice(directory)}`;
    case 'bad-records':
      return `${log} has bad records before intact ones, and no controller has a good copy. ${badRecordsAdvice(directory)}`;
    case 'voters-in-doubt':
      return `${doubt}, and may not know all voters: controller.quorum.bootstrap.servers names more controllers. If it names one that was removed, correct it and restart this node. ${startAdvice(directory, wait.cause)}`;
  }
}

/** The contents of a copy of the metadata, or the reason why they could not be read. */
type Copy = MetadataSummary | string;

/** Nothing shows which of the two copies is the right one, so the operator gets both ways out. */
export function conflictText({ id, kind, epoch }: Conflict, directory: string, local: Copy, leader: Copy): string {
  const proof =
    kind === 'older-leader'
      ? `which leads epoch ${epoch}, although this node knows a later epoch or another leader`
      : 'which lacks records that were committed here';
  return [
    `${directory}/${metadataLogDirectory} conflicts with the metadata of the active controller, node ${id}, ${proof}.`,
    `This node's copy ${contentsText(local, leader)}. The copy of node ${id} ${contentsText(leader, local)}.`,
    'That happens if controllers are restored, or start while their volumes are empty or not mounted, so first check that every node has the right volume.',
    `If the copy of node ${id} is the right one, run \`${acceptCommand(directory)}\` on this machine and start this node again, which sets its own copy aside, and makes stray logs of the topics that only it has.`,
    `If this node's copy is the right one, ${restoreSteps("this node's")}`,
  ].join(' ');
}

function contentsText(copy: Copy, other: Copy): string {
  if (typeof copy === 'string') return `could not be read, because ${copy}`;
  const { topics, aclCount, endOffset, createdMs, changedMs } = copy;
  const isCompared = typeof other !== 'string';
  const otherNames = new Set(isCompared ? other.topics.values() : []);
  const own = [...topics]
    .filter(([id]) => !isCompared || !other.topics.has(id))
    .map(([id, name]) => (otherNames.has(name) ? `the ${name} with topic ID ${id}` : name));
  const more = own.length > maxNamedTopics ? ` and ${own.length - maxNamedTopics} more` : '';
  const names = `${isCompared ? 'only it has ' : ''}${own.slice(0, maxNamedTopics).join(', ')}${more}`;
  const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`;
  const time = (verb: string, ms: number | undefined): string =>
    ms === undefined ? '' : `, was ${verb} at ${new Date(ms).toISOString()}`;
  const times = time('created', createdMs) + time('last changed', changedMs);
  return `has ${count(topics.size, 'topic')}${own.length > 0 ? ` (${names})` : ''} and ${count(aclCount, 'ACL')}${times}, and ends at offset ${endOffset}`;
}

export function lostMetadataText(directory: string): string {
  return `the cluster went on with the best copy of the metadata, which may lack records that this node once had. Recent changes to topics, configurations, ACLs and credentials may be undone, so check them, and then delete ${directory}/${lossMarkerName}`;
}
