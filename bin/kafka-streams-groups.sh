#!/bin/sh
# Lists, describes and resets streams groups: kafka-streams-groups.sh --bootstrap-server HOST:PORT --list
. "$(dirname "$(readlink -f "$0")")/run-node.sh"
run_command kafka-streams-groups "$@"
