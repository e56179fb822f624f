/** The field numbers of OpenTelemetry's metrics messages (opentelemetry/proto/metrics/v1). */
export const field = {
  /** MetricsData and ExportMetricsServiceRequest. */
  data: { resourceMetrics: 1 },
  resourceMetrics: { resource: 1, scopeMetrics: 2 },
  resource: { attributes: 1 },
  scopeMetrics: { scope: 1, metrics: 2 },
  scope: { name: 1, version: 2 },
  metric: { name: 1, description: 2, gauge: 5, sum: 7, histogram: 9, summary: 11 },
  /** Gauge, Sum, Histogram and Summary. */
  points: { dataPoints: 1, temporality: 2, isMonotonic: 3 },
  /** All kinds of points. */
  point: { startTime: 2, time: 3 },
  numberPoint: { asDouble: 4, asInt: 6, attributes: 7 },
  histogramPoint: { count: 4, sum: 5, bucketCounts: 6, explicitBounds: 7, attributes: 9 },
  summaryPoint: { count: 4, sum: 5, quantileValues: 6, attributes: 7 },
  quantileValue: { quantile: 1, value: 2 },
  keyValue: { key: 1, value: 2 },
  anyValue: { string: 1, bool: 2, int: 3 },
} as const;

export const temporality = { delta: 1, cumulative: 2 } as const;
