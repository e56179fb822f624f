/** The names of the last release that are gone on purpose. Each has an upgrade step in CHANGELOG.md. */
export const exceptions: readonly string[] = [
  'command millrace group why',
  'command millrace topic grow',
  'flag millrace balance auto --slowest-answer',
  'flag millrace balance run --slowest-answer',
  'flag millrace node add --no-fill',
  'flag millrace node add --slowest-answer',
  'flag millrace node drain --slowest-answer',
  'flag millrace topic grow --partitions',
  'flag millrace topic grow -p',
  'labels millrace_lag_offsets_left_out {}',
  'labels millrace_lag_offsets_unanswered {}',
  'labels millrace_lag_samples_left_out {}',
  'labels millrace_log_ins_total {result}',
  'labels millrace_partitions_left_out {}',
  'labels millrace_requests_under_way {shard}',
  'labels millrace_shard_deaths_total {shard}',
  'labels millrace_shard_late_seconds {shard}',
  'labels millrace_silent_voters {}',
  'metric millrace_lag_offsets_left_out gauge',
  'metric millrace_lag_offsets_unanswered gauge',
  'metric millrace_lag_samples_left_out gauge',
  'metric millrace_log_ins_total counter',
  'metric millrace_partitions_left_out gauge',
  'metric millrace_requests_under_way gauge',
  'metric millrace_shard_deaths_total counter',
  'metric millrace_shard_late_seconds gauge',
  'metric millrace_silent_voters gauge',
  'route GET /console/api/moves',
];

/** An exception that excuses nothing is a problem too, because it would hide a later removal. */
export function surfaceProblems(
  released: readonly string[],
  current: readonly string[],
  excepted: readonly string[],
): string[] {
  const gone = new Set(released).difference(new Set(current));
  return [
    ...Array.from(gone.difference(new Set(excepted)), (name) => `The last release had this, and it is gone: ${name}`),
    ...excepted.filter((name) => !gone.has(name)).map((name) => `This exception is not needed: ${name}`),
  ];
}
