import { testCoverage } from './assertions.ts';
import { featureKinds } from './kinds.ts';

testCoverage(featureKinds);
