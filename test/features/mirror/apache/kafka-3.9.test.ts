import { testMirrorsOf } from './scenarios.ts';

testMirrorsOf('3.9');
