import { declareRounds } from './rounds.ts';

declareRounds('garbled');
