#!/bin/sh
# Prints records as a member of a share group: kafka-console-share-consumer.sh --bootstrap-server HOST:PORT --topic NAME
. "$(dirname "$(readlink -f "$0")")/run-node.sh"
run_command kafka-console-share-consumer "$@"
