package taskapi_test

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// fakeBroker is a message broker for a queue sink. A test sends the text of a message on messages,
// and receives from acks once the sink has acknowledged the message.
type fakeBroker struct {
	messages chan string
	acks     chan struct{}
}

func (fakeBroker) Open(context.Context, map[string]consume.Offsets) error { return nil }
func (fakeBroker) Close()                                                 {}

func (b fakeBroker) Receive(ctx context.Context) (consume.Batch, error) {
	select {
	case text := <-b.messages:
		return consume.Batch{Messages: []consume.Message{{Queue: "q", Body: []byte(text)}}}, nil
	case <-ctx.Done():
		return consume.Batch{}, ctx.Err()
	}
}

func (b fakeBroker) Acknowledge(context.Context) error {
	b.acks <- struct{}{}
	return nil
}

// The sink's script stores each message as the document users/<N>. A dry run accepts the message as
// a JSON string or as a JSON object, and writes nothing. Of the two real messages, "broken" is not
// JSON and becomes a dead letter.
func TestQueueSink_StoresMessagesAndDeadLetters(t *testing.T) {
	t.Parallel()
	const sinkPath = "/databases/db1/admin/queue-sink"
	broker := fakeBroker{messages: make(chan string), acks: make(chan struct{}, 1)}
	cfg, _, err := config.Parse([]string{"--DataDir=data"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	n := apitest.StartWithOptions(t, apitest.NewHandler, server.Options{
		Config: cfg, FS: memfs.New(), Consumers: consume.Drivers{"RabbitMQ": func(consume.Options) (consume.Consumer, error) { return broker, nil }},
	})
	sinkJSON := func(extraProperties string) string {
		return `{"Name":"in","ConnectionStringName":"mq",` + extraProperties + `"Scripts":[{"Queues":["q"],"Script":"put('users/' + this.N, this)"}]}`
	}
	n.Want(http.StatusBadRequest, "PUT", sinkPath, sinkJSON("")).WantError(t, "BadRequestException", `"mq"`)
	n.Want(http.StatusOK, "PUT", "/databases/db1/admin/connection-strings",
		`{"Name":"mq","Type":"Queue","BrokerType":"RabbitMq","RabbitMqConnectionSettings":{"ConnectionString":"amqp://u:p@mq/"}}`)
	n.Want(http.StatusBadRequest, "PUT", sinkPath, sinkJSON(`"BrokerType":"Kafka",`)).WantError(t, "BadRequestException", "is for RabbitMq")
	// MentorName is the Node.js client's name for MentorNode.
	id := n.Want(http.StatusOK, "PUT", sinkPath, sinkJSON(`"MentorName":"A",`)).Get(t, "TaskId")
	info := n.Want(http.StatusOK, "GET", "/databases/db1/task?type=QueueSink&taskName=in", "")
	info.WantField(t, "RabbitMq", "Configuration", "BrokerType")
	info.WantField(t, "A", "MentorNode")

	for _, message := range []string{`"{\"N\":7}"`, `{"N":7}`} {
		n.Want(http.StatusOK, "POST", sinkPath+"/test?name=in", `{"Message":`+message+`}`).WantField(t, "users/7", "Commands", 0, "Id")
	}
	n.Want(http.StatusOK, "POST", sinkPath+"/test", `{"Configuration":`+sinkJSON("")+`,"Message":"{"}`).WantField(t, 0.0, "Error", "Line")
	n.Want(http.StatusBadRequest, "POST", sinkPath+"/test?name=in", `{"Script":"other","Message":"{}"}`)
	n.Want(http.StatusNotFound, "GET", "/databases/db1/docs?id=users/7", "")

	for _, text := range []string{`{"N":1}`, "broken"} {
		broker.messages <- text
		<-broker.acks
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/docs?id=users/1", "")
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/admin/tasks/restart?name=in", "").WantError(t, "BadRequestException", "RabbitMQ keeps no message")
	n.Want(http.StatusOK, "PUT", fmt.Sprint(sinkPath, "?id=", id), sinkJSON(`"Disabled":true,`)).WantField(t, id, "TaskId")
	n.Want(http.StatusOK, "GET", "/databases/db1/queue-sink/dead-letters?name=in", "").WantField(t, "broken", "Results", 0, "Input")
	n.Want(http.StatusOK, "POST", sinkPath+"/dead-letters/discard?name=in", `{"All":true}`).WantField(t, 1.0, "Count")
	n.Want(http.StatusOK, "POST", sinkPath+"/dead-letters/retry?name=in", `{"All":true}`).WantField(t, 0.0, "Count")
	n.Want(http.StatusNotFound, "GET", "/databases/db1/queue-sink/dead-letters?name=other", "")
}
