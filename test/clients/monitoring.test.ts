/** Metrics and the commands for operators, on one cluster of three. Alerts come last, because they kill nodes. */
import './monitoring/lag.ts';
import './monitoring/load.ts';
