import { declareRounds } from './rounds.ts';

declareRounds('emptied');
