/** Seeds that have failed, or that reach something rare. Add each fresh seed that fails here, with what it showed. */
import { test } from 'node:test';
import { firstStreamsSeed } from '../cluster/setup.ts';
import type { SeedKind } from '../seed-kind.ts';
import { assertSeedsPass } from './assertions.ts';

const data = { withData: true };
const transactions = { withTransactions: true };

type Case = readonly [SeedKind, readonly number[], string];

/** These were found with write caching, and other settings would give them other histories. */
const cachingCases: readonly Case[] = [
  [data, [737_686], 'static members whose ids were lost with their coordinator are not fenced'],
  [data, [514_576], 'a generation has one assignment, even if a second coordinator failure loses its record'],
  [data, [757_633], 'a record wakes all replicas, even if the leader has had no request since a power failure'],
  [data, [795_025], 'a paused node with a failed disk can restart while it is writing a snapshot'],
  [data, [552_505], 'a follower can install a snapshot while its metadata log is being read'],
  [data, [561_868], "a flipped bit in a batch's epoch does not end up in a snapshot ID"],
  [data, [864_945], 'a static member is not removed if its revocation times out while its restart is pending'],
  [data, [911_704], 'a group ends with members, even if its static members leave after the faults have stopped'],
  [data, [971_996], "a partition has one owner, even while a paused broker lacks the topic's metadata"],
  [data, [127], 'records stay readable on the rare paths that the first sixty seeds miss'],
  [transactions, [5_887], 'a transaction completes in all its partitions even if the next coordinator lacks a record'],
  [transactions, [52_464, 119_639], 'the checkers allow a producer to fail if the previous coordinator initialized it'],
  [
    transactions,
    [560_583, 724_067],
    'the checkers allow a stale coordinator to reject a producer, even after re-election',
  ],
  [{ ...data, withDamage: true }, [111], 'a coordinator survives a corrupt batch while it loads its groups'],
  [{ ...data, withTier: true }, [85], 'an object uploaded after a newer leader deleted its segment is not orphaned'],
  [{ ...data, withShares: true }, [firstStreamsSeed], 'share group invariants hold beside a streams group'],
  [{ ...data, withShares: true }, [7], 'the checkers allow an expired delivery that a network partition held back'],
  [{ ...data, withHandoffs: true }, [910_040, 910_058], 'the removal of a deleted log spares a new topic of its name'],
  [{ ...data, withHandoffs: true }, [910_160, 910_280], 'the last read gets through a long log of small segments'],
  [{ withOperators: true }, [87], 'a broker notices a rolled-back leader whose log ends where its own sample begins'],
  [{ withOperators: true }, [369], 'a starting voter gives up a reused epoch under its second leader'],
  [{ withOperators: true }, [377, 883], 'the model allows what a restored leader or an unflushed gap loses'],
  [{ withOperators: true }, [1848, 2541], 'a flush tolerates indexes that were removed with the checkpoints'],
  [{ withOperators: true }, [2562], 'the model takes a voter without visible and hidden files for a new disk'],
  [{ withOperators: true }, [1581, 8], 'a replica sets the records of a reused epoch aside, also in a compacted log'],
  [{ withOperators: true }, [51], 'a leader whose log has later epochs than the metadata gets followers'],
  [{ withOperators: true }, [50], 'a running broker deletes no log because of a snapshot from another history'],
  [{ withOperators: true }, [375], 'an empty follower does not end the recovery of an empty leader'],
  [{ withOperators: true }, [10_565], 'an elected replica serves no consumer before it has compared its log'],
  [{ withOperators: true }, [10_434, 10_496], 'the model allows a log without records, and a voter that stopped early'],
  [
    { withOperators: true },
    [11_797],
    "the model allows a broker's copy to have a later snapshot than the controller's",
  ],
  [{ withOperators: true }, [21_557], 'a snapshot does not hide the fork of an epoch that had two leaders'],
  [{ withOperators: true }, [21_791], "a fork is found between the leader's snapshot and the end of its epoch"],
  [
    { withOperators: true },
    [902_019],
    "a log that ends where the leader's starts is not continued without a comparison",
  ],
  [{ withOperators: true }, [1_122_102], 'the model allows the only copy of records to lie behind an unflushed gap'],
  [{ withOperators: true }, [1_122_170, 1_122_171], 'the model allows a log without records to start at any segment'],
  [{ withOperators: true }, [920_231], 'a fork is found at the end of the epoch before an unshared one'],
  [{ withOperators: true }, [920_854], 'followers keep the first segments that their leader has lost with its epochs'],
  [{ withOperators: true }, [21_951], 'a restored follower serves no consumer before it is in sync'],
  [{ ...data, withDamage: true }, [15], 'the checkers allow the tail of a log to outlast a truncation of its file'],
  [{ ...data, withDamage: true }, [902_055], 'the checkers compare the tail of a log with its removed file'],
  [{ ...data, withDamage: true }, [940_270], 'a replica learns the producers of batches that a repair brings back'],
  [
    { ...data, withDamage: true },
    [940_507],
    'the last replica in sync is elected although it has lost all its records',
  ],
  [{ ...data, withDamage: true }, [950_110], 'a replica whose truncation meets a corrupt batch is replicated again'],
  [{ ...data, withDamage: true }, [951_703], 'a snapshot may lack a registration that was never committed'],
  [{ withOperators: true }, [971_053], 'a leader that restored controllers have registered has not kept running'],
  [
    { withLosses: true },
    [902_038],
    'a leader that is closed between the fetches of a follower finds its corrupt batch',
  ],
  [{ ...data, withDisks: true }, [24], 'time passes when a task of the controller is due after a rounding error'],
  [
    { ...data, ...transactions, withDisks: true },
    [11],
    'a log with a hole on a full disk goes offline, and is replicated again',
  ],
  [{ withLosses: true }, [1_143_147, 1_145_043], 'the model allows a leader not to use the end of a stray log'],
  [{ withLosses: true }, [1_150_507], 'the model allows recovery to stop at a hole among deleted records'],
  [{ withLosses: true }, [1_152_036, 1_152_394], 'a voter that has lost the list of voters reports its empty log'],
  [{ withLosses: true }, [1_154_583], 'a broken last batch is a loss if the flush checkpoint is gone too'],
  [{ withLosses: true }, [1_160_697], 'a controller that has lost its flush checkpoint in a crash waits for a leader'],
  [{ withLosses: true }, [1_159_650], 'the model allows that a loss above the flush checkpoint leaves no evidence'],
  [{ withLosses: true }, [1_166_731], 'two brief read errors in a row do not cut a log'],
  [{ withLosses: true }, [1_168_315], 'the model leaves one good copy of metadata that is committed after the damage'],
  [{ withOperators: true }, [980_743], 'the model does not confuse the cleaning of a log with that of its stray log'],
  [{ withLosses: true }, [1_154_371], 'a returning replica fetches new records below its own log start offset'],
  [{ withLosses: true }, [1_195_366], 'an empty replica fetches new records below its own log start offset'],
  [{ withLosses: true }, [1_180_710, 1_222_071], 'a compacted replica ends at the gap that a power failure has left'],
  [{ withLosses: true }, [630_268], 'a segment that vanishes before its swap has ended is repaired'],
  [{ withLosses: true }, [1_180_900], 'a bad sector just below the log start offset is repaired'],
  [{ withLosses: true }, [1_190_049], 'the model lets an append replace the bad sectors of its page'],
  [
    { withOperators: true },
    [989_620],
    'the model expects a conflict if a corrected voter elects one that stopped early',
  ],
  [{ withLosses: true }, [760_163], 'the model lets a power failure undo a deletion that no record follows'],
  [{ withOperators: true }, [700_051], 'a broker that registers again in another history keeps its logs'],
  [{ withOperators: true }, [1_200_370], "a leader's snapshot that ends inside a batch proves a fork"],
  [{ ...data, withDamage: true }, [741_004], 'a producer retries while its last batches await their repair'],
  [{ ...data, withDamage: true }, [995_199], 'a producer that only a corrupt header names is forgotten'],
  [{ withOperators: true }, [73], 'the model sees that a log of an earlier epoch lacks the records of a snapshot'],
  [{ withLosses: true }, [1_156_949], 'an unreadable block that held only zeros is repaired'],
  [{ withLosses: true }, [930_056], 'a corrupt header does not end a closed log inside its last batch'],
  [{ ...data, withMirror: true }, [54], 'a mirrored replica may be removed while its log starts inside a batch'],
  [
    { ...data, withFlips: true, withHandoffs: true },
    [780_006],
    'a run with flips is not checked as one without faults',
  ],
  [{ withFlips: true }, [500_978], 'the model lets a node fetch the metadata after a flip in a large batch'],
  [{ ...data, withDisks: true }, [500_279], 'a follower that was rejected while its leader opened the log asks again'],
  [{ withHosts: true }, [501_869], 'an observer does not wait for a bootstrap server that may be the failed host'],
  [
    { ...data, withMirror: true, withHandoffs: true },
    [510_055],
    'a shard may die while a log restarts at a later offset',
  ],
  [{ ...data, withHandoffs: true }, [660_189], 'a log is not closed as idle while a fetch reads its files'],
  [{ ...data, withFlips: true, withDelays: true }, [21_001], 'the successor of a stray log is not taken for damaged'],
  [{ withHosts: true }, [29], 'a voter does not take records that its leader has just deleted for a fork'],
  [{ withHosts: true }, [1, 4, 7, 22, 23, 31], 'the seeds that detect the mutations of host failure detection pass'],
];

const cases: readonly Case[] = [
  ...cachingCases.map(([kind, ...rest]): Case => [{ ...kind, withCaching: true }, ...rest]),
  [{ ...data, withDamage: true }, [300_100], 'a killed replica without files compares before it leads alone'],
  [{ ...data, withMirror: true }, [300_086], 'a reassignment ends although the remaining replicas are asleep'],
  [{ withLosses: true }, [300_006, 300_167], 'an elected replica asks a damaged one again once that is back online'],
  [
    { withLosses: true },
    [300_026, 300_195, 300_222, 300_244],
    'the model allows a wait for the third replica if one of two has lost flushed records in a crash',
  ],
];

for (const [kind, seeds, title] of cases) {
  test(`${title}: seed ${seeds.join(', ')}`, async () => void (await assertSeedsPass(seeds, kind)));
}
