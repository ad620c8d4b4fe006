package rabbitmq_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/rabbitmq"
)

func newDestination(url string, requireTLS bool) (load.Destination, error) {
	o := load.Options{RequireTLS: requireTLS}
	o.Connection.RabbitMQ = &connection.RabbitMQSettings{ConnectionString: url}
	return rabbitmq.NewDestination(o)
}

// In each case, want is a part of the error, or "<nil>" if the URL is valid. No error may quote the
// password, hunter2.
func TestNewDestination_ValidatesURL(t *testing.T) {
	check := func(url string, requireTLS bool, want string) {
		t.Helper()
		_, err := newDestination(url, requireTLS)
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %s, want %s", url, got, want)
		}
	}
	check("amqps://u:hunter2@mq/shop?heartbeat=5", true, "<nil>")
	check("amqp://u:hunter2@mq/", true, "use amqps://")
	check("amqp://u:hunter2/x@mq/", false, "percent-encode")
	check("amqp:///", false, "write amqp://")
	check("amqps://mq/?cacertfile=ca.pem", false, "names a file of the node")
	check("amqp://mq/?heartbeet=5", false, `"heartbeet" is not supported`)
	check("amqp://mq/?auth_mechanism=external", false, "must be plain")
}

// Names and message IDs may have 255 bytes. The event's ID is the change vector, which is longer
// here. The second batch has a valid message for the default exchange, one without a queue name,
// one with a long exchange, and one with a long routing key.
func TestRender_EnforcesAMQPLimits(t *testing.T) {
	d, _ := newDestination("amqp://mq/", false)
	body, _ := jsondoc.Parse([]byte(`{}`))
	long := strings.Repeat("x", 256)
	put := func(exchange, key string) load.Change {
		return load.Change{ID: "o/1", ChangeVector: long, Rows: []load.Row{{Target: exchange, RoutingKey: key, Body: body}}}
	}
	r, err := d.Render(&load.Batch{Changes: []load.Change{put("e", "k")}})
	if err != nil {
		t.Fatal(err)
	}
	if h := r.Steps()[0].Headers; h["cloudEvents_id"] != long || len(h["message-id"]) != 64 || h["routing-key"] != "k" {
		t.Errorf("headers = %v, want the full event ID, a hashed message ID and the routing key", h)
	}
	_, err = d.Render(&load.Batch{Changes: []load.Change{put("", "q"), put("", ""), put(long, ""), put("e", long)}})
	if refused, ok := errors.AsType[*load.RefusedError](err); !ok || len(refused.Changes) != 3 || refused.Changes[0] != nil {
		t.Errorf("got %v, want all but the first refused", err)
	}
}
