apiVersion: v2
name: millrace
description: A cluster of Millrace, an Apache Kafka broker and KRaft controller
version: 0.9.0
# The node ID comes from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
