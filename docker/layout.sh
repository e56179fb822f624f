#!/bin/sh
# Makes the folders and links that users of apache/kafka, cp-kafka and bitnami/kafka expect, for Millrace in /opt/kafka.
# A test gives another root: layout.sh [ROOT]
set -eu
root="${1-}"
scripts="$(dirname "$(readlink -f "$0")")/scripts"

mkdir -p "$root/etc/kafka/secrets" "$root/etc/confluent" "$root/var/lib/kafka/data" "$root/mnt/shared/config" \
  "$root/opt/kafka/config" "$root/usr/local/bin" "$root/usr/bin" "$root/bitnami/kafka" \
  "$root/opt/bitnami/kafka/config" "$root/opt/bitnami/scripts/kafka"
# The scripts lie outside /etc/kafka, which a volume may hide. The image's user may edit them, as in cp-kafka.
installed="$root/usr/local/lib/millrace"
mkdir -p "$root/usr/local/lib"
cp -r "$scripts" "$installed"
[ -n "$root" ] || chown -R 1000:0 "$installed"
ln -s "$installed" "$root/etc/kafka/docker"
ln -s "$installed" "$root/etc/confluent/docker"
ln -s "$root/opt/kafka/config/server.properties" "$root/etc/kafka/kafka.properties"
ln -s "$root/opt/kafka/bin" "$root/opt/bitnami/kafka/bin"
for link in entrypoint:entrypoint run:run setup:configure; do
  ln -s "$installed/${link#*:}" "$root/opt/bitnami/scripts/kafka/${link%:*}.sh"
done
ln -s opt/bitnami/scripts/kafka/entrypoint.sh opt/bitnami/scripts/kafka/run.sh "$root/"
# Our nc replaces the link to BusyBox.
for link in nc:nc cub:cub ub:cub kafka-run-class:kafka-run-class kafka-run-class.sh:kafka-run-class; do
  ln -sf "$installed/${link#*:}" "$root/usr/bin/${link%:*}"
done
# The commands are on the PATH with and without .sh, and in /usr/bin as in cp-kafka.
for script in "$root"/opt/kafka/bin/kafka-*.sh; do
  name="$(basename "$script")"
  ln -s "$script" "$root/usr/local/bin/$name"
  ln -s "$script" "$root/usr/local/bin/${name%.sh}"
  ln -s "$script" "$root/usr/bin/${name%.sh}"
done
ln -s "$root/opt/kafka/bin/millrace.js" "$root/usr/local/bin/millrace"
ln -s "$root/opt/kafka/node_modules/.bin/node" "$root/usr/local/bin/node"
