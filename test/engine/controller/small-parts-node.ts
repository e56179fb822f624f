/** A node whose controller handles broker changes a few partitions at a time, instead of 50,000. */
import { controllerLimits } from '#engine/controller/limits.ts';

const limits: { changesPerPart: number } = controllerLimits;
limits.changesPerPart = 4;
await import('#bin/main.ts');
