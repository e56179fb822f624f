/** Metrics and the commands for operators, on one cluster of three. Alerts come last, because they kill nodes. */
import './monitoring/lag.ts';
import './monitoring/load.ts';
import './monitoring/telemetry.ts';
import './monitoring/debug-bundle.ts';
import './monitoring/alerts.ts';
