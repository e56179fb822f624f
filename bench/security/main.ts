/** `npm run bench:security`: what encryption and authentication cost. */
import { usualWarmSeconds } from '../options.ts';
import { runParts } from '../run-parts.ts';
import { measureLogins } from './log-ins.ts';
import { measureTls } from './tls.ts';

await runParts({ authentication: measureLogins, tls: measureTls }, ['--warm', String(usualWarmSeconds)]);
