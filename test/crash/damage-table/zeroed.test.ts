import { declareRounds } from './rounds.ts';

declareRounds('zeroed');
