/** `npm run bench -- everyday`: the CPU time of everyday work on compressed, compacted and secured topics. */
import { runParts } from '../steps.ts';
import { Deployments } from './deployments.ts';
import { everydayLoads } from './loads.ts';

await using deployments = new Deployments();
await runParts(everydayLoads(deployments), ['--warm', '10', '--rounds', '6', '--seconds', '1']);
