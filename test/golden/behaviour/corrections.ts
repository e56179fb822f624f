/** The only differences from a recording that are allowed. CHANGELOG.md describes them for users. */
import type { Outcome } from './outcome.ts';

interface Correction {
  readonly releases: readonly string[];
  readonly steps: readonly string[];
  /** What those releases got wrong. */
  readonly wrong: string;
  /** Replaces those releases' recorded outcome. If absent, another release's recording must cover the step. */
  readonly now?: Outcome;
}

export const corrections: readonly Correction[] = [
  {
    releases: ['f2bcebd7'],
    steps: [
      ...['', '/partitions', '/partitions/0', '/partitions/9', '/partitions/0/offsets'].map(
        (path) => `GET /topics/missing${path}`,
      ),
      'POST /topics/missing << {"records":[{"key":"k","value":{"id":1}}]}',
    ],
    wrong: "REST v2 reported a missing topic differently from Confluent's proxy.",
  },
  {
    releases: ['f2bcebd7'],
    steps: ['GET /v3/clusters/$cluster_id/brokers/9/partition-replicas'],
    wrong: 'An unknown broker was reported as one without replicas.',
  },
  {
    releases: ['f2bcebd7'],
    steps: ['alice: GET /console/api/overview'],
    wrong: 'The whole overview was denied to users who may not describe the quorum.',
  },
  {
    releases: ['f2bcebd7'],
    steps: ['alice: GET /console/api/traffic'],
    wrong: "Users without any permission could see the broker's traffic.",
  },
  {
    releases: ['f2bcebd7'],
    steps: ['export'],
    wrong: 'The internal topic _millrace_replays was exported like a user topic.',
  },
  {
    releases: ['f2bcebd7'],
    steps: ['plain: apply $dir/bare.yaml --prune --yes #2'],
    wrong: 'A file that was truncated after `topics:` deleted every topic.',
  },
  {
    releases: ['05d2930f'],
    steps: [
      'plain: POST /subjects/a/versions << {"schema":"\\"int\\""}',
      'plain: GET /schemas/ids/1',
      'plain: config topic retries --set errors.deadletterqueue.topic.name=dlq.jobs',
      'plain: dlq replay dlq.jobs --all',
      'plain: apply $dir/bare.yaml --prune --yes',
    ],
    wrong: 'It was refused, although it worked in f2bcebd7, loses no data and grants no privilege.',
  },
  {
    releases: ['f2bcebd7', '05d2930f'],
    steps: ['group why missing', 'group rebalances missing'],
    wrong: 'An unknown group was reported as one without rebalances.',
    now: { status: '1' },
  },
  {
    releases: ['05d2930f'],
    steps: ['mirror create clash --topics jobs --from $plain --timeout 2s'],
    wrong: 'A mirror that could not copy its topic counted as healthy.',
    now: { status: '1', '$.problems': 'array' },
  },
  {
    releases: ['05d2930f'],
    steps: ['bench compare $dir/run.json $dir/run.json --fail'],
    wrong: 'A comparison passed although it had too few rounds to detect any regression.',
    now: { status: '1', '$.format': 'number' },
  },
];
