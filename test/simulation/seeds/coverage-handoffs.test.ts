import { testCoverage } from './assertions.ts';
import { handoffKinds } from './kinds.ts';

testCoverage(handoffKinds);
