package kafka_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/kafka"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// newOptions returns options with the given ConnectionOptions, each written as name=value.
func newOptions(servers string, options ...string) (o load.Options) {
	o.Connection.Kafka = &connection.KafkaSettings{BootstrapServers: servers, ConnectionOptions: map[string]string{}}
	for _, option := range options {
		name, value, _ := strings.Cut(option, "=")
		o.Connection.Kafka.ConnectionOptions[name] = value
	}
	return o
}

// In each case, want is a part of the error, or "<nil>" if the options are valid. No error may
// quote the value hunter2, which represents a secret.
func TestNewDestination_ChecksTheConnectionString(t *testing.T) {
	check := func(o load.Options, want string) {
		t.Helper()
		_, err := kafka.NewDestination(o)
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "hunter2") || err != nil && fault.Of(err) != fault.Invalid {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	check(newOptions("a, b:1,[::1]:2", "security.protocol=SaslSsl", "sasl.mechanisms=SCRAM-SHA-512", "sasl.username=u",
		"sasl.password=hunter2", "acks=-1", "compression.codec=zstd"),
		"<nil>")
	check(newOptions("SSL://a:1"), "server 1 is not host:port")
	check(newOptions("a", "sasl.pasword=hunter2"), "did you mean sasl.password?")
	check(newOptions("a", "frobnicate=1"), "the options are acks, ")
	check(newOptions("a", "ssl.ca.location=ca.pem"), "put the text of the file into ssl.ca.pem")
	check(newOptions("a", "plugin.library.paths=x"), "a file of the node")
	check(newOptions("a", "acks=1"), "acks must be all or -1")
	check(newOptions("a", "message.max.bytes=hunter2"), "must be a number from")
	check(newOptions("a", "compression.type=lz4", "compression.codec=lz4"), "set twice")
	check(newOptions("a", "sasl.password=hunter2"), "a login needs security.protocol")
	check(newOptions("a", "security.protocol=ssl", "ssl.key.pem=hunter2"), "a certificate and its unencrypted key")

	o := newOptions("a")
	o.RequireTLS = true
	check(o, "the database is encrypted")
	o = newOptions("a")
	o.Targets = []string{"a b"}
	check(o, "not a valid topic name")
}

// In the second batch, the first message exceeds the limit of 1000 bytes once its headers are
// added, and the last has an invalid topic.
func TestRender_ProducesRecordsAndRefusesInvalidOnes(t *testing.T) {
	o := newOptions("a", "message.max.bytes=1000")
	o.Source, o.Targets, o.Transform.Script, o.Definition.Queues = "/s", []string{"t"}, "1", []etldef.Queue{{Name: "t", SendDeletes: true}}
	d, err := kafka.NewDestination(o)
	if err != nil {
		t.Fatal(err)
	}
	put := func(topic, body string) load.Change {
		doc, _ := jsondoc.Parse([]byte(body))
		return load.Change{ID: "o/1", ChangeVector: "A:1", LastModified: time.Unix(0, 0), Rows: []load.Row{{Target: topic, Body: doc}}}
	}
	r, err := d.Render(&load.Batch{Changes: []load.Change{put("t", `{"a":1}`), {ID: "o/2", ChangeVector: "A:2", Deleted: true, Replaces: true}}})
	if err != nil {
		t.Fatal(err)
	}
	want := []load.Step{
		{Action: "produce", Target: "t", Text: `{"a":1}`, Headers: map[string]string{
			"ce_specversion": "1.0", "ce_id": "A:1", "ce_source": "/s", "ce_type": "ravendb.etl.put",
			"ce_time": "1970-01-01T00:00:00Z", "ce_partitionkey": "o/1", "content-type": "application/json",
		}},
		{
			Action: "tombstone", Target: "t",
			Headers: map[string]string{"ce_specversion": "1.0", "ce_id": "A:2", "ce_source": "/s", "ce_type": "ravendb.etl.delete", "ce_partitionkey": "o/2"},
		},
	}
	if diff := cmp.Diff(want, r.Steps()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	_, err = d.Render(&load.Batch{Changes: []load.Change{put("t", `{"a":"`+strings.Repeat("x", 900)+`"}`), put("t", `{}`), put("a/b", `{}`)}})
	if refused, ok := errors.AsType[*load.RefusedError](err); !ok || len(refused.Changes) != 2 ||
		refused.Changes[1] != nil || !strings.Contains(err.Error(), "message.max.bytes") {
		t.Errorf("got %v, want the first and the last refused", err)
	}
}
