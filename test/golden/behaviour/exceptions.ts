/**
 * The intended differences from the last release, as patterns for `STEP: DIFFERENCE`. Each has an upgrade step in
 * CHANGELOG.md.
 */
export const exceptions: readonly RegExp[] = [
  /^topic grow /,
  /^group why /,
  /^export: /,
  /^GET \/console\/api\/moves: /,
  /^GET \/v3\/\S+\/consumer-groups(\/web)?: \S+\.consumer(\.related)? is gone$/,
  /metrics: millrace_(\w+_left_out|lag_offsets_unanswered|log_ins_total|requests_under_way|silent_voters)\b\S* is gone$/,
  /metrics: millrace_shard_(deaths_total|late_seconds)\b\S* is gone$/,
];
