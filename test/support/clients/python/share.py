"""Works off a queue with librdkafka: BOOTSTRAP TOPIC COUNT. See share-clients.test.ts for what a job says."""
import sys

from confluent_kafka import AcknowledgeType, ShareConsumer

bootstrap, topic, count = sys.argv[1], sys.argv[2], int(sys.argv[3])
settings = {"bootstrap.servers": bootstrap, "group.id": topic, "share.acknowledgement.mode": "explicit"}
with ShareConsumer(settings) as consumer:
    consumer.subscribe([topic])
    while count > 0:
        for message in consumer.poll(1.0):
            if message.error():
                sys.exit(str(message.error()))
            job, delivery = message.value().decode(), message.delivery_count()
            consumer.acknowledge(message, AcknowledgeType[job.split()[delivery].upper()])
            print(job, delivery)
            count -= 1
        # Every other round the acknowledgements ride on the next fetch.
        if count % 2 == 0:
            for error in consumer.commit_sync().values():
                if error is not None:
                    sys.exit(str(error))
