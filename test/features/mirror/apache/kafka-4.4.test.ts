import { testMirrorsOf } from './scenarios.ts';

testMirrorsOf('4.4');
