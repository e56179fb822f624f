/** Our performance tests and verifiable clients print the same lines as Apache Kafka's, apart from the figures. */
import { test } from 'node:test';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { compareCommands } from '../../support/apache/same-command.ts';
import { nodes } from './pair.ts';

const lines = [
  'kafka-producer-perf-test --topic perf@ --num-records 500 --record-size 100 --throughput -1',
  'kafka-producer-perf-test --topic perf@ --num-records 500 --payload-monotonic --throughput -1 --warmup-records 100 --producer-props linger.ms=1 acks=1',
  'kafka-producer-perf-test --topic perf@ --num-records 5 --payload-file /dev/null --throughput -1',
  'kafka-consumer-perf-test --topic perf@ --num-records 1000',
  'kafka-consumer-perf-test --topic perf@ --messages 1000 --hide-header',
  'kafka-consumer-perf-test --topic perf@',
  'kafka-consumer-perf-test --num-records 1',
  'kafka-e2e-latency --topic perf@ --num-records 5 --producer-acks all --record-size 10 --record-key-size 3',
  'kafka-e2e-latency --topic perf@ --num-records 5 --producer-acks 0 --record-size 10',
  'kafka-e2e-latency --topic perf@ --num-records 0 --producer-acks 1 --record-size 10',
  'kafka-verifiable-producer --topic sure@ --max-messages 3',
  'kafka-verifiable-producer --topic sure@ --max-messages 3 --value-prefix 7 --repeating-keys 2 --acks 1',
  'kafka-verifiable-consumer --topic sure@ --group-id sure@ --max-messages 6 --verbose',
];

test("the performance tools format their output as Apache Kafka's do", async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const { bootstrap } of [nodes.theirs, nodes.ours]) {
    await compareCommands(nodes.tools, lines, {
      more: ['--bootstrap-server', bootstrap],
      replace: [
        [/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}/g, 'TIME'],
        [/"timestamp":\d+/g, '"timestamp":TIME'],
        [/("avg_throughput":)[\d.E-]+/g, '$1N'],
        // The number of decimal places must match, except where Java prints full precision.
        [/^0\t[\d.E-]+$/gm, '0\tN'],
        [/\d+\.\d+(?= (records\/sec|MB\/sec|ms))/g, (found) => found.replace(/^\d+/, '').replace(/\d/g, 'N')],
        [/\d+ ms (?=\d+(\.9)?th)/g, 'N ms '],
        [/th = \d+/g, 'th = N'],
        [/Avg latency: \d+\.\d{4} ms/g, 'Avg latency: N ms'],
        [/(?<=, )(-?\d+(\.\d+)?|Infinity|NaN)(?=, |$)/gm, 'N'],
      ],
    });
  }
});
