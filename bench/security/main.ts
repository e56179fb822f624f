/** `npm run bench:security`: what encryption and authentication cost. */
import { usualWarmSeconds } from '../options.ts';
import { runParts } from '../steps.ts';
import { measureAuthentication } from './authentication.ts';
import { measureTls } from './tls.ts';

await runParts({ authentication: measureAuthentication, tls: measureTls }, ['--warm', String(usualWarmSeconds)]);
