import { testCoverage } from './assertions.ts';
import { sendfileKinds } from './kinds.ts';

testCoverage(sendfileKinds);
