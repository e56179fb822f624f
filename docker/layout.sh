#!/bin/sh
# Makes the folders and links that users of apache/kafka and cp-kafka expect, for Millrace in /opt/kafka. A test gives
# another root: layout.sh [ROOT]
set -eu
root="${1-}"
scripts="$(dirname "$(readlink -f "$0")")/scripts"

mkdir -p "$root/etc/kafka/secrets" "$root/etc/confluent" "$root/var/lib/kafka/data" "$root/mnt/shared/config" \
  "$root/opt/kafka/config" "$root/usr/local/bin"
cp -r "$scripts" "$root/etc/kafka/docker"
ln -s "$root/etc/kafka/docker" "$root/etc/confluent/docker"
ln -s "$root/opt/kafka/config/server.properties" "$root/etc/kafka/kafka.properties"
# The commands are on the PATH with and without .sh.
for script in "$root"/opt/kafka/bin/kafka-*.sh; do
  name="$(basename "$script")"
  ln -s "$script" "$root/usr/local/bin/$name"
  ln -s "$script" "$root/usr/local/bin/${name%.sh}"
done
ln -s "$root/opt/kafka/bin/millrace.js" "$root/usr/local/bin/millrace"
ln -s "$root/opt/kafka/node_modules/.bin/node" "$root/usr/local/bin/node"
