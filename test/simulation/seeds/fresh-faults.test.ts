import { testFreshSeeds } from './assertions.ts';
import { handoffKinds, hardwareKinds } from './kinds.ts';

testFreshSeeds([...handoffKinds, ...hardwareKinds]);
