#!/bin/sh
# Lists, describes and resets share groups: kafka-share-groups.sh --bootstrap-server HOST:PORT --list
. "$(dirname "$(readlink -f "$0")")/run-node.sh"
run_command kafka-share-groups "$@"
