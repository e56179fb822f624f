import { testFreshSeeds } from './assertions.ts';
import { basicKinds, featureKinds } from './kinds.ts';

testFreshSeeds([...basicKinds, ...featureKinds]);
