/** Metrics and the commands for operators, on one cluster of three. Each part builds on those before it. */
import './monitoring/load.ts';
import './monitoring/lag.ts';
import './monitoring/top.ts';
import './monitoring/telemetry.ts';
import './monitoring/debug-bundle.ts';
import './monitoring/alerts.ts';
