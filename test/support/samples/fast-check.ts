/**
 * fast-check with a fixed seed, like all randomness in tests, so that failures come from code changes rather than luck.
 * Set `MILLRACE_SEED` to generate different cases.
 */
import fc from 'fast-check';

const seed = Number(process.env.MILLRACE_SEED ?? 1);

fc.configureGlobal({ seed });

export default fc;
