#!/bin/sh
# Measures how fast a share group reads: kafka-share-consumer-perf-test.sh --bootstrap-server HOST:PORT --topic NAME --num-records N
. "$(dirname "$(readlink -f "$0")")/run-node.sh"
run_command kafka-share-consumer-perf-test "$@"
