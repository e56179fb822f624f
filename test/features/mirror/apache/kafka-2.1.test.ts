import { testMirrorsOf } from './scenarios.ts';

testMirrorsOf('2.1');
