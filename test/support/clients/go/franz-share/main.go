// Consumes a queue with franz-go: BOOTSTRAP TOPIC COUNT. See share-clients.test.ts for the format of a job.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	count, err := strconv.Atoi(os.Args[3])
	must(err)
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.ShareGroup(os.Args[2]),
		kgo.ConsumeTopics(os.Args[2]),
		kgo.ShareMaxRecords(20),
		kgo.ShareMaxRecordsStrict(),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			for _, result := range results {
				must(result.Err)
			}
		}),
	)
	must(err)
	defer client.Close()
	context, cancel := context.WithTimeout(context.Background(), 100*time.Second)
	defer cancel()
	ackStatuses := map[string]kgo.AckStatus{"accept": kgo.AckAccept, "release": kgo.AckRelease, "reject": kgo.AckReject}
	for count > 0 {
		fetches := client.PollFetches(context)
		must(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) {
			record.Ack(kgo.AckRenew)
			record.Ack(ackStatuses[strings.Fields(string(record.Value))[record.DeliveryCount()]])
			fmt.Println(string(record.Value), record.DeliveryCount())
			count--
		})
	}
	must(client.FlushAcks(context))
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
