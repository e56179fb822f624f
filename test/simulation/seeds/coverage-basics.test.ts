import { testCoverage } from './assertions.ts';
import { basicKinds } from './kinds.ts';

testCoverage(basicKinds);
