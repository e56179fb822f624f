/**
 * fast-check with a fixed seed, so that failures come from code changes rather than luck.
 * `MILLRACE_SEED` generates different cases, and so does `freshRuns` of ./seeds.ts for each submission.
 */
import fc from 'fast-check';

const seed = Number(process.env.MILLRACE_SEED ?? 1);

fc.configureGlobal({ seed });

export default fc;
