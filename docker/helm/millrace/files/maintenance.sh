if [ -e "/mnt/maintenance/$KAFKA_NODE_ID" ]; then
  # The first process of a container ignores a signal for which it has no handler.
  trap 'exit 0' TERM
  # The remedies need the properties file. If it cannot be written, the pod must still stay up.
  /etc/kafka/docker/configure
  echo "Node $KAFKA_NODE_ID is in maintenance. It starts once its ID is removed from the value maintenance."
  while [ -e "/mnt/maintenance/$KAFKA_NODE_ID" ]; do sleep 1; done
fi
