/** The everyday loads. Those with the same nodes are adjacent. */
import { runShare } from '../share/share.ts';
import type { Measure } from '../steps.ts';
import { compaction, coordinatorLoad, offsetsCompaction, reassignment, retention } from './chores.ts';
import { type Deployments, forNewNodes } from './deployments.ts';
import { fetching, largeRecords, manyAcls, producing } from './requests.ts';

const codecs = ['lz4', 'zstd', 'snappy', 'gzip'] as const;

export function everydayLoads(deployments: Deployments): Record<string, Measure> {
  const onNode = deployments.measure.bind(deployments, 'node');
  const recompressions = codecs.flatMap((codec) => [
    [`recompress-${codec}-small`, onNode(producing('none', 16, 3, { 'compression.type': codec }))],
    [`recompress-${codec}-large`, onNode(producing('none', 4, 200, { 'compression.type': codec }))],
  ]);
  const compactions = (['none', ...codecs] as const).flatMap((codec) => [
    [`compact-${codec}-large`, onNode(compaction(codec, 3500, 45))],
    [`compact-${codec}-small`, onNode(compaction(codec, 15_000, 3))],
  ]);
  return {
    'share-group': (options, progress) => runShare('share', forNewNodes(options), progress),
    'produce-lz4': onNode(producing('lz4', 4, 200)),
    'log-append-time': onNode(producing('lz4', 16, 45, { 'message.timestamp.type': 'LogAppendTime' })),
    ...Object.fromEntries(recompressions),
    'fetch-small': onNode(fetching(50, 40_000)),
    'fetch-large': onNode(fetching(4, 1 << 20)),
    'large-records': onNode(largeRecords),
    ...Object.fromEntries(compactions),
    'compact-offsets': onNode(offsetsCompaction),
    retention: onNode(retention),
    reassignment: deployments.measure('cluster', reassignment(100)),
    'coordinator-load': deployments.measure('cluster', coordinatorLoad),
    'tls-catch-up': deployments.measure('secured cluster', reassignment(6)),
    'tls-acls': deployments.measure('secured cluster', manyAcls),
  };
}
