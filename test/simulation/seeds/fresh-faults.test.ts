import { testFreshSeeds } from './assertions.ts';
import { handoffKinds, hardwareKinds, sendfileKinds } from './kinds.ts';

testFreshSeeds([...handoffKinds, ...hardwareKinds, ...sendfileKinds]);
