import { testCoverage } from './assertions.ts';
import { hardwareKinds } from './kinds.ts';

testCoverage(hardwareKinds);
