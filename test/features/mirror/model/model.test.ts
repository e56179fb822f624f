import { test } from 'node:test';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { tieringProperties } from '../../../support/nodes/tiered-topic.ts';
import { freshSeedsOrMinutes } from '../../../support/samples/seeds.ts';
import { OperatedSite } from '../site.ts';
import { Operator } from './operator.ts';

const stepsPerSeed = 80;
const properties = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'group.share.assignment.interval.ms': 0,
  'num.io.threads': 2,
  'millrace.shards.min': 2,
  'millrace.shards.max': 2,
  'millrace.partition.idle.ms': 500,
};

test('an independent reader confirms the result of every mirror command that exits with 0', async (t) => {
  const counts = new Map<string, number>();
  for (const seed of freshSeedsOrMinutes(2)) {
    t.diagnostic(`MILLRACE_SEED=${seed}`);
    const start = (nodes: number) => OperatedSite.start({ ...properties, ...tieringProperties(tempDirFor(t)) }, nodes);
    await using east = await start(1);
    await using west = await start(seed % 2 === 0 ? 3 : 1);
    const operator = new Operator(seed, east, west);
    try {
      await operator.run(stepsPerSeed, counts);
    } catch (cause) {
      throw new Error(`MILLRACE_SEED=${seed} failed after:\n${operator.history.slice(-30).join('\n')}`, { cause });
    }
  }
  t.diagnostic(
    Array.from(counts, ([step, count]) => `${step} ${count}`)
      .sort()
      .join(', '),
  );
});
