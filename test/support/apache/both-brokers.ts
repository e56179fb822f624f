/** One broker of Apache Kafka and one of Millrace, with the same properties, for all tests of a file. */
import { after, before, type TestContext } from 'node:test';
import { startMillrace } from '../nodes/millrace.ts';
import { type ApacheKafka, startApacheKafka } from './apache-broker.ts';
import { requireApacheKafka } from './apache-kafka.ts';

type Properties = Readonly<Record<string, string>>;

export interface BothBrokers<Prepared> {
  readonly apache: ApacheKafka;
  /** The result of `prepare` for each broker. */
  readonly theirs: Prepared;
  readonly ours: Prepared;
}

/**
 * Starts and prepares both brokers before the file's first test. The returned function provides them to a test, or
 * skips the test and returns null if Apache Kafka is not installed.
 */
export function useBothBrokers<Prepared>(
  properties: Properties,
  prepare: (port: number, logDirectory: string) => Promise<Prepared>,
  onlyOurs: Properties = {},
): (t: TestContext) => BothBrokers<Prepared> | null {
  const ends: (() => Promise<unknown>)[] = [];
  let both: BothBrokers<Prepared>;
  before(async () => {
    if (!requireApacheKafka({ skip: () => {} })) return;
    const [apache, millrace] = await Promise.all([
      startApacheKafka({ properties }),
      startMillrace({ properties: { ...properties, ...onlyOurs } }, { after: (end) => ends.push(end) }),
    ]);
    ends.push(() => apache.stop());
    const [theirs, ours] = await Promise.all([
      prepare(apache.port, apache.logDirectory),
      prepare(millrace.port, millrace.directory),
    ]);
    both = { apache, theirs, ours };
  });
  after(async () => {
    for (const end of ends) await end();
  });
  return (t) => (requireApacheKafka(t) ? both : null);
}
