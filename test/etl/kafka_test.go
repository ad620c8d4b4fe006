//go:build kfake

// These tests use franz-go's in-process broker. It is slow to compile, so only "make etl" sets the
// build tag.

package etl_test

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/kafka"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// startKafka starts a broker with the topic "t", which has one partition.
func startKafka(t *testing.T, extra ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	skipWithoutServers(t)
	broker, err := kfake.NewCluster(append(extra, kfake.NumBrokers(1), kfake.SeedTopics(1, "t"))...)
	must(t, err)
	t.Cleanup(broker.Close)
	return broker
}

// kafkaOptions returns destination options for broker. options are entries of ConnectionOptions,
// written as name=value.
func kafkaOptions(broker *kfake.Cluster, options ...string) load.Options {
	o := load.Options{
		Node: testNode(), Task: "task", Source: "/databases/db/etl/out", Targets: []string{"t"}, Transform: etldef.Transform{Script: "loadTo('t', this)"},
	}
	o.Definition.Transforms = []etldef.Transform{o.Transform}
	o.Connection.Kafka = &connection.KafkaSettings{BootstrapServers: broker.ListenAddrs()[0], ConnectionOptions: map[string]string{}}
	for _, option := range options {
		name, value, _ := strings.Cut(option, "=")
		o.Connection.Kafka.ConnectionOptions[name] = value
	}
	return o
}

// kcat runs kcat, an independent command-line client for Kafka, on the topic "t" of broker, and
// returns its output. With -P it produces the lines of input, and with -C it consumes.
func kcat(t *testing.T, broker *kfake.Cluster, input string, args ...string) string {
	t.Helper()
	cmd := serverCommand(t, "kcat", nil, append([]string{"-F", "/dev/null", "-q", "-b", broker.ListenAddrs()[0], "-t", "t"}, args...)...)
	cmd.Stdin = strings.NewReader(input)
	output, err := cmd.Output()
	must(t, err)
	return string(output)
}

// kcat reads the records of the destination: a put, and a delete, which is a Kafka tombstone (a
// record without a value). The consumer then reads these two records and a third, with the key "k",
// that kcat has produced. The second message must be marked as a tombstone, and the third must have
// its key.
func TestKafka_InteroperatesWithKcat(t *testing.T) {
	broker := startKafka(t)
	o := kafkaOptions(broker, "compression.type=zstd")
	o.Definition.Queues = []etldef.Queue{{Name: "t", SendDeletes: true}}
	d := beginDestination(t, kafka.NewDestination, o)
	must(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 1, "t", `{"a":1}`), load.Change{ID: "orders/2", ChangeVector: "A:2", Deleted: true, Replaces: true}))
	const want = `orders/1 {"a":1} ce_specversion=1.0,ce_id=A:1,ce_source=/databases/db/etl/out,ce_type=ravendb.etl.put,ce_partitionkey=orders/1,content-type=application/json
orders/2 NULL ce_specversion=1.0,ce_id=A:2,ce_source=/databases/db/etl/out,ce_type=ravendb.etl.delete,ce_partitionkey=orders/2
`
	if got := kcat(t, broker, "", "-C", "-e", "-Z", "-f", `%k %s %h\n`); got != want {
		t.Errorf("kcat read:\n%s\nwant:\n%s", got, want)
	}
	kcat(t, broker, "k:{}\n", "-P", "-K:", "-H", "message-id=own")
	if got := wantMessages(t, openConsumer(t, kafka.NewConsumer, o, nil, "t"), "A:1 A:2 own"); !got[1].Tombstone || got[2].Key != "k" {
		t.Errorf("messages = %+v, want the second to be a tombstone and the third to have key k", got)
	}
}

func TestKafka_FencesOlderProducerUntilItBeginsAgain(t *testing.T) {
	o := kafkaOptions(startKafka(t))
	former := beginDestination(t, kafka.NewDestination, o)
	must(t, renderAndLoad(t, former, load.Checkpoint{}, brokerChange(t, 1, "t", `{}`)))
	owner := beginDestination(t, kafka.NewDestination, o)
	wantUnavailable(t, renderAndLoad(t, former, load.Checkpoint{}, brokerChange(t, 2, "t", `{}`)), "another producer")
	if report := former.Check(t.Context()); !report.Reachable { // Check does not fence the current producer
		t.Fatal(report.Error)
	}
	must(t, renderAndLoad(t, owner, load.Checkpoint{}, brokerChange(t, 3, "t", `{}`)))

	// The former owner does not know yet that it was replaced. Its Begin fences the new owner in
	// turn.
	_, err := former.Begin(t.Context(), 1)
	must(t, err)
	wantUnavailable(t, renderAndLoad(t, owner, load.Checkpoint{}, brokerChange(t, 4, "t", `{}`)), "another producer")
	_, err = owner.Begin(t.Context(), 2)
	must(t, err)
	must(t, renderAndLoad(t, owner, load.Checkpoint{}, brokerChange(t, 4, "t", `{}`), brokerChange(t, 5, "t", `{}`)))
	wantMessages(t, openConsumer(t, kafka.NewConsumer, o, nil, "t"), "A:1 A:3 A:4 A:5")
}

// A consumer sees no record of a batch that failed, not even the records for the topic "t". A
// missing topic whose name the script computed ("computed") is the fault of the document, so the
// second change of that batch, and no other, is refused. A missing topic that the script names
// literally ("absent", in Options.Targets) makes the destination unavailable.
func TestKafka_RefusedBatchIsInvisible(t *testing.T) {
	broker := startKafka(t)
	must(t, broker.CreateTopic("small", 1, map[string]string{"max.message.bytes": "1000"}))
	o := kafkaOptions(broker)
	o.Targets = append(o.Targets, "absent")
	d := beginDestination(t, kafka.NewDestination, o)
	_ = wantRefused(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 1, "t", `{}`), brokerChange(t, 2, "small", `{"a":"`+strings.Repeat("x", 2000)+`"}`)),
		"max.message.bytes")
	if r := wantRefused(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 3, "t", `{}`), brokerChange(t, 4, "computed", `{}`)),
		"does not exist"); len(r.Changes) != 1 || r.Changes[1] == nil {
		t.Errorf("refusal = %+v, want only change 1 refused", r)
	}
	wantUnavailable(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 5, "absent", `{}`)), `topic "absent" does not exist`)
	must(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 6, "t", `{}`)))
	wantMessages(t, openConsumer(t, kafka.NewConsumer, o, nil, "t"), "A:6")
}

// The broker drops the first request to commit a transaction (EndTxn). The batch is loaded again,
// and a consumer sees its record only once.
func TestKafka_ResumesAfterLostCommit(t *testing.T) {
	broker := startKafka(t, kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(1))
	o := kafkaOptions(broker)
	d := beginDestination(t, kafka.NewDestination, o)
	ctx, cancel := context.WithCancel(t.Context())
	broker.ControlKey(kmsg.EndTxn.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		cancel()
		return nil, errors.New("the connection breaks"), true
	})
	r, err := d.Render(&load.Batch{Changes: []load.Change{brokerChange(t, 1, "created", `{}`)}})
	must(t, err)
	wantUnavailable(t, d.Load(ctx, r, load.Checkpoint{}), "")
	must(t, d.Load(t.Context(), r, load.Checkpoint{}))
	must(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 2, "created", `{}`)))
	wantMessages(t, openConsumer(t, kafka.NewConsumer, o, nil, "created"), "A:1 A:2")
}

func TestKafka_ReportsOutage(t *testing.T) {
	broker := startKafka(t)
	o := kafkaOptions(broker, "transaction.timeout.ms=5000")
	d, c := beginDestination(t, kafka.NewDestination, o), openConsumer(t, kafka.NewConsumer, o, nil, "t")
	broker.Close()
	wantUnavailable(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 1, "t", `{}`)), "")
	_, err := d.Begin(t.Context(), 1)
	wantUnavailable(t, err, "connect to Kafka")
	thirdparty.Await(t, "the consumer reports the outage", func() error {
		if _, err := c.Receive(t.Context()); err == nil {
			return errors.New("Receive still returns no error")
		}
		return nil
	})
}

// A consumer starts at the first of these that is set: the stored offsets, Offsets.Start, the
// committed offset of its consumer group, auto.offset.reset, and the beginning of the topic.
// Offsets that were stored for another topic of the same name (Offsets.Log) are ignored, and an
// offset beyond the end of the topic is an error.
func TestKafka_ConsumerStartsAtStoredOrConfiguredOffset(t *testing.T) {
	broker := startKafka(t)
	produce := func(ids ...string) {
		for _, id := range ids {
			kcat(t, broker, "{}\n", "-P", "-H", "message-id="+id)
		}
	}
	openAt := func(stored consume.Offsets, options ...string) consume.Consumer {
		return openConsumer(t, kafka.NewConsumer, kafkaOptions(broker, options...), map[string]consume.Offsets{"t": stored}, "t")
	}
	produce("a", "b")
	first := openAt(consume.Offsets{}, "group.id=g")
	logID := wantMessages(t, first, "a b")[0].Place.Log
	must(t, first.Acknowledge(t.Context()))
	latestByOption, latestByStart := openAt(consume.Offsets{}, "auto.offset.reset=latest"), openAt(consume.Offsets{Start: consume.Latest})
	produce("c")
	wantMessages(t, latestByOption, "c")
	wantMessages(t, latestByStart, "c")
	wantMessages(t, openAt(consume.Offsets{}, "group.id=g"), "c")
	wantMessages(t, openAt(consume.Offsets{Start: consume.Beginning}, "group.id=g", "auto.offset.reset=latest"), "a b c")
	wantMessages(t, openAt(consume.Offsets{Log: logID, Next: map[int32]int64{0: 1}}, "group.id=g"), "b c")
	wantMessages(t, openAt(consume.Offsets{Log: "another", Next: map[int32]int64{0: 2}}), "a b c")

	offsetBeyondEnd := map[string]consume.Offsets{"t": {Log: logID, Next: map[int32]int64{0: 9}}}
	first.Close()
	wantUnavailable(t, first.Open(t.Context(), offsetBeyondEnd), "has lost records")
}

// By default the client library would continue at another offset, and the sink would not report the
// missing records.
func TestKafka_ConsumerFailsWhenItsOffsetIsOutOfRange(t *testing.T) {
	broker := startKafka(t)
	broker.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		request := r.(*kmsg.FetchRequest)
		response := request.ResponseKind().(*kmsg.FetchResponse)
		partition := kmsg.NewFetchResponseTopicPartition()
		partition.ErrorCode = kerr.OffsetOutOfRange.Code
		response.Topics = []kmsg.FetchResponseTopic{{
			Topic: "t", TopicID: request.Topics[0].TopicID, Partitions: []kmsg.FetchResponseTopicPartition{partition},
		}}
		return response, nil, true
	})
	c := openConsumer(t, kafka.NewConsumer, kafkaOptions(broker), nil, "t")
	// The first batch contains only the marker that records the start offset
	// (consume.Message.Marker).
	_, err := c.Receive(t.Context())
	must(t, err)
	_, err = c.Receive(t.Context())
	wantUnavailable(t, err, "OFFSET_OUT_OF_RANGE")
}

func TestKafka_CheckReportsTLSAuthAndPermissionProblems(t *testing.T) {
	tlsConfig, certificate := brokerTLS()
	mayRead := kfake.ACL{
		Resource: kmsg.ACLResourceTypeTopic, Name: "t", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationRead, Allow: true,
	}
	broker := startKafka(t, kfake.TLS(tlsConfig), kfake.EnableSASL(), kfake.EnableACLs(),
		kfake.Superuser("SCRAM-SHA-512", "all", "hunter2"), kfake.Superuser("SCRAM-SHA-256", "too", "hunter2"),
		kfake.User("PLAIN", "reader", "hunter2", mayRead))
	caOption := "ssl.ca.pem=" + string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw}))
	optionsForUser := func(mechanism, user string, extra ...string) load.Options {
		return kafkaOptions(broker,
			append([]string{"security.protocol=SASL_SSL", "sasl.mechanism=" + mechanism, "sasl.username=" + user, "sasl.password=hunter2"}, extra...)...)
	}
	wantReport := func(o load.Options, want ...string) {
		t.Helper()
		d, err := kafka.NewDestination(o)
		must(t, err)
		got := fmt.Sprintf("%+v", d.Check(t.Context()))
		for _, part := range want {
			if !strings.Contains(got, part) || strings.Contains(got, "hunter") {
				t.Errorf("Check() = %s, want it to contain %s and no password", got, part)
			}
		}
	}
	wantReport(optionsForUser("SCRAM-SHA-512", "all", caOption), "Reachable:true", "Missing:[]")
	wantReport(optionsForUser("SCRAM-SHA-256", "too", caOption), "Reachable:true", "Missing:[]")
	wantReport(optionsForUser("SCRAM-SHA-512", "all"), "unknown authority")
	wantReport(optionsForUser("PLAIN", "reader", caOption, "sasl.password=hunter3"), "Reachable:false")
	wantReport(optionsForUser("PLAIN", "reader", caOption), `may not write to topic "t"`, `transactional ID "rookery-task"`)
	o := optionsForUser("SCRAM-SHA-512", "all", caOption)
	o.Targets = []string{"absent"}
	wantReport(o, `Topic "absent" does not exist`)
	o.Policy.AllowLoopback = false
	wantReport(o, "Outgoing.AllowLoopback")
}

func kafkaConnectionString(broker *kfake.Cluster) nodes.Object {
	return nodes.Object{"BrokerType": "Kafka", "KafkaConnectionSettings": nodes.Object{"BootstrapServers": broker.ListenAddrs()[0]}}
}

// The messages have no IDs, so only their offsets prevent double counting.
func TestKafka_SinkCountsOnceAcrossKills(t *testing.T) {
	broker := startKafka(t)
	must(t, broker.CreateTopic("three", 3, nil))
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.Dialer(thirdparty.LoopbackOnly().Dial), kgo.DefaultProduceTopic("three"))
	must(t, err)
	defer producer.Close()
	testSinkCountsAcrossKills(t, kafkaConnectionString(broker), "three", func(from, to int) {
		var records []*kgo.Record
		for n := from; n <= to; n++ {
			records = append(records, kgo.KeyStringRecord(fmt.Sprint(n), fmt.Sprintf(`{"N":%d}`, n)))
		}
		must(t, producer.ProduceSync(t.Context(), records...).FirstErr())
	})
}

func TestKafka_RoundTrip(t *testing.T) {
	testRoundTrip(t, kafkaConnectionString(startKafka(t)), "t")
}
