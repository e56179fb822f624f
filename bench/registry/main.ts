/** `npm run bench:registry`: how fast schemas are looked up, and what an idle gateway costs producers. */
import { runParts } from '../steps.ts';
import { measureIdleGateway } from './idle-gateway.ts';
import { measureManySchemas, measureManyTopics } from './large.ts';
import { measureLookUps } from './look-ups.ts';

await runParts({
  registry: measureLookUps,
  'idle-gateway': measureIdleGateway,
  'many-schemas': measureManySchemas,
  'many-topics': measureManyTopics,
});
