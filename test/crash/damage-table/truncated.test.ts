import { declareRounds } from './rounds.ts';

declareRounds('truncated');
