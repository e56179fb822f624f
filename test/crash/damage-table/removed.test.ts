import { declareRounds } from './rounds.ts';

declareRounds('removed');
