/** Keys of client metrics subscriptions (KIP-714). The columns are explained in ../definition-table.ts. */
export const clientMetricsTable = `
interval.ms | INT | 300000 | | medium | cluster-wide | How often a client that matches pushes its metrics, from 100 to 3,600,000.
match | LIST | | list | medium | cluster-wide | The clients to match, as comma-separated key=pattern pairs over client_instance_id, client_id, client_software_name, client_software_version, client_source_address and client_source_port (which never matches). All must match; empty matches every client.
metrics | LIST | | list | medium | cluster-wide | The prefixes of the metric names to collect; * collects all, and an empty list none.
`;
