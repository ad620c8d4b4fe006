package etl_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// brokerChange returns a change to the document "orders/<n>" that loads body to target. Its change
// vector is "A:<n>", which becomes the ID of the message.
func brokerChange(t *testing.T, n int, target, body string) load.Change {
	t.Helper()
	return load.Change{ID: fmt.Sprint("orders/", n), ChangeVector: fmt.Sprint("A:", n), Rows: []load.Row{newRow(t, target, body)}}
}

// beginDestination creates a destination, and calls its Begin with term 1, as the owner of a task
// would.
func beginDestination(t *testing.T, driver load.Driver, o load.Options) load.Destination {
	t.Helper()
	d, err := driver(o)
	must(t, err)
	t.Cleanup(d.Close)
	_, err = d.Begin(t.Context(), 1)
	must(t, err)
	return d
}

// wantRefused checks that err is a *load.RefusedError whose message contains the given text, and
// returns it.
func wantRefused(t *testing.T, err error, part string) *load.RefusedError {
	t.Helper()
	refused, ok := errors.AsType[*load.RefusedError](err)
	if !ok || !strings.Contains(err.Error(), part) {
		t.Fatalf("got %v, want a refusal with %q", err, part)
	}
	return refused
}

// wantUnavailable checks that err contains the given text, and is an error after which the task
// would wait and retry.
func wantUnavailable(t *testing.T, err error, part string) {
	t.Helper()
	if _, refused := errors.AsType[*load.RefusedError](err); err == nil || refused || errors.Is(err, load.ErrFenced) || !strings.Contains(err.Error(), part) {
		t.Fatalf("got %v, want an unavailable destination with %q", err, part)
	}
}

// openConsumer opens a consumer of queues on the connection of o. stored holds, by queue, the
// offsets that a queue sink would have saved; it is nil for a new sink.
func openConsumer(t *testing.T, driver consume.Driver, o load.Options, stored map[string]consume.Offsets, queues ...string) consume.Consumer {
	t.Helper()
	c, err := driver(consume.Options{Connection: o.Connection, Queues: queues, Name: "reader", Node: o.Node})
	must(t, err)
	t.Cleanup(c.Close)
	must(t, c.Open(t.Context(), stored))
	return c
}

// receiveUntil receives messages up to the one with the given ID, and returns them. It omits the
// entries that only advance an offset (consume.Message.Marker).
func receiveUntil(t *testing.T, c consume.Consumer, last string) (messages []consume.Message) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), thirdparty.WaitTimeout)
	defer cancel()
	for len(messages) == 0 || messages[len(messages)-1].ID != last {
		b, err := c.Receive(ctx)
		if err != nil {
			t.Fatalf("Receive failed after the messages %s: %v", messageIDs(messages), err)
		}
		messages = append(messages, slices.DeleteFunc(b.Messages, func(m consume.Message) bool { return m.Marker })...)
	}
	return messages
}

func messageIDs(messages []consume.Message) string {
	var ids []string
	for _, m := range messages {
		ids = append(ids, m.ID)
	}
	return strings.Join(ids, " ")
}

// wantMessages checks that the next messages of c have the given IDs, which are separated by
// spaces. It returns the messages.
func wantMessages(t *testing.T, c consume.Consumer, ids string) []consume.Message {
	t.Helper()
	got := receiveUntil(t, c, ids[strings.LastIndex(ids, " ")+1:])
	if messageIDs(got) != ids {
		t.Fatalf("got the messages %s, want %s", messageIDs(got), ids)
	}
	return got
}

// brokerTLS returns a TLS configuration for a server on 127.0.0.1, and the server's certificate.
func brokerTLS() (*tls.Config, *x509.Certificate) {
	s := httptest.NewTLSServer(http.NotFoundHandler())
	defer s.Close()
	return &tls.Config{Certificates: s.TLS.Certificates, MinVersion: tls.VersionTLS12}, s.Certificate()
}

// brokerTask is the part of a task's status that the tests use.
type brokerTask struct {
	Name, Owner string
	Details     struct{ Status, Reason string }
}

// taskStatus returns the status of the named task as node reports it. It returns an error if the
// task has no owner.
func taskStatus(t *testing.T, c *nodes.Cluster, node int, name string) (brokerTask, error) {
	t.Helper()
	var got struct{ Tasks []brokerTask }
	if err := c.Do(t.Context(), node, "GET tasks/status", nil, &got); err != nil {
		return brokerTask{}, err
	}
	if i := slices.IndexFunc(got.Tasks, func(task brokerTask) bool { return task.Name == name && task.Owner != "" }); i >= 0 {
		return got.Tasks[i], nil
	}
	return brokerTask{}, fmt.Errorf("task %s has no owner in %+v", name, got.Tasks)
}

// awaitValue waits until the field Value of a document on a node is at least atLeast, and returns
// it. With atLeast 0, it only reads the value. Its failure message includes the status of the queue
// sink, which the tests always name "in".
func awaitValue(t *testing.T, c *nodes.Cluster, node int, id string, atLeast int) (value int) {
	t.Helper()
	thirdparty.Await(t, fmt.Sprint(id, " is at least ", atLeast), func() error {
		docs, err := c.Load(t.Context(), node, id)
		if err == nil && docs[0].Value < atLeast {
			status, _ := taskStatus(t, c, node, "in")
			return fmt.Errorf("the value is %d, and the status of the sink is %+v", docs[0].Value, status)
		}
		if err == nil {
			value = docs[0].Value
		}
		return err
	})
	return value
}

// testSinkCountsAcrossKills checks that a queue sink counts every message exactly once, while first
// the node that owns it is killed, then all nodes, and then the owner again. publish sends the
// messages with the numbers in the range [from, to].
//
// The sink's script keeps the count in the document "count", and the latest message number in
// "last". Its empty loop slows it down, so that each kill happens while messages remain.
func testSinkCountsAcrossKills(t *testing.T, connectionString nodes.Object, queue string, publish func(from, to int)) {
	t.Helper()
	const perRound = 6000
	c := startNodes(t)
	connectionString["Name"], connectionString["Type"] = "broker", "Queue"
	must(t, c.Do(t.Context(), 0, "PUT admin/connection-strings", connectionString, nil))
	script := `for (let i = 0; i < 1000; i++); put('count', { Value: (load('count')?.Value ?? 0) + 1 }); put('last', { Value: this.N })`
	sink := nodes.Object{"Name": "in", "ConnectionStringName": "broker", "Scripts": []nodes.Object{{"Queues": []string{queue}, "Script": script}}}
	must(t, c.Do(t.Context(), 0, "PUT admin/queue-sink", sink, nil))
	for i, killsAll := range []bool{false, true, false} {
		var owner int
		c.WaitUntil("the sink has an owner", func() error {
			status, err := taskStatus(t, c, 0, "in")
			if err == nil {
				owner = int(status.Owner[0] - 'A')
			}
			return err
		})
		publish(i*perRound+1, (i+1)*perRound)
		counted := awaitValue(t, c, owner, "count", i*perRound+500)
		for node := range nodes.Count {
			if killsAll || node == owner {
				c.Kill(node)
			}
		}
		t.Logf("killed %s (all: %t) after %d of %d messages", nodes.Tag(owner), killsAll, counted, (i+1)*perRound)
		if !killsAll {
			awaitValue(t, c, (owner+1)%nodes.Count, "count", (i+1)*perRound)
		}
		for node := range nodes.Count {
			if killsAll || node == owner {
				c.Restart(node)
			}
		}
		awaitValue(t, c, owner, "count", (i+1)*perRound)
	}
	publish(3*perRound+1, 3*perRound+1) // any duplicates would arrive before this message
	for node := range nodes.Count {
		awaitValue(t, c, node, "last", 3*perRound+1)
		if got := awaitValue(t, c, node, "count", 0); got != 3*perRound+1 {
			t.Errorf("node %s has counted %d messages of %d", nodes.Tag(node), got, 3*perRound+1)
		}
	}
}

// testRoundTrip sends documents to a queue by ETL, and checks that a queue sink adds the value of
// each to a sum exactly once. Resetting the ETL task sends the first two documents again, with the
// same message IDs, and the sink must ignore these duplicates.
//
// Finally a document is deleted. The sink's script recognizes the delete as a Kafka tombstone (a
// record without a value), or by the property Id in the message's body (RabbitMQ).
func testRoundTrip(t *testing.T, connectionString nodes.Object, queue string) {
	t.Helper()
	c := startNodes(t)
	connectionString["Name"], connectionString["Type"] = "broker", "Queue"
	must(t, c.Do(t.Context(), 0, "PUT admin/connection-strings", connectionString, nil))
	must(t, c.Do(t.Context(), 0, "PUT admin/etl", nodes.Object{
		"Name": "out", "EtlType": "Queue", "BrokerType": connectionString["BrokerType"],
		"ConnectionStringName": "broker", "Queues": []nodes.Object{{"Name": queue, "SendDeletes": true}},
		"Transforms": []nodes.Object{{"Name": "t", "Collections": []string{"Orders"}, "Script": "loadTo('" + queue + "', { N: this.Value })"}},
	}, nil))
	script := `if ($message.Tombstone || this.Id) put('deleted', { Value: 1 }); else put('sum', { Value: (load('sum')?.Value ?? 0) + this.N })`
	must(t, c.Do(t.Context(), 0, "PUT admin/queue-sink", nodes.Object{
		"Name": "in", "ConnectionStringName": "broker", "Scripts": []nodes.Object{{"Queues": []string{queue}, "Script": script, "Tombstones": true}},
	}, nil))
	put := func(value int) {
		must(t, c.Do(t.Context(), 0, fmt.Sprint("PUT docs?id=orders/", value),
			nodes.Object{"Value": value, "@metadata": nodes.Object{"@collection": "Orders"}}, nil))
	}
	put(1)
	put(10)
	awaitValue(t, c, 0, "sum", 11)
	must(t, c.Do(t.Context(), 0, "RESET admin/etl?configurationName=out&transformationName=t", nodes.Object{}, nil))
	put(100)
	awaitValue(t, c, 0, "sum", 111)
	must(t, c.Do(t.Context(), 0, "DELETE docs?id=orders/1", nil, nil))
	awaitValue(t, c, 0, "deleted", 1)
	if got := awaitValue(t, c, 0, "sum", 0); got != 111 {
		t.Errorf("the sum is %d, want 111", got)
	}
}
