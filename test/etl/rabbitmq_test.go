package etl_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/rabbitmq"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// epmdServer is Erlang's name server. If RabbitMQ started it, it would keep running after the
// tests.
var epmdServer = thirdparty.Server{Name: "epmd", Command: func(t *testing.T, dir, port string) *exec.Cmd {
	t.Helper()
	return thirdparty.Unprivileged(t, dir, serverCommand(t, "epmd", nil, "-address", "127.0.0.1", "-port", port))
}}

// rabbitServer is a RabbitMQ server that accepts messages of up to 100,000 bytes. Its user "all"
// has all permissions, and its user "none" has no permissions.
var rabbitServer = thirdparty.Server{Name: "RabbitMQ", Signal: syscall.SIGTERM, Command: func(t *testing.T, dir, port string) *exec.Cmd {
	t.Helper()
	for name, text := range map[string]string{
		"inetrc":        "{lookup,[file]}.\n", // otherwise Erlang waits for DNS
		"rabbitmq.conf": "max_message_size = 100000\nload_definitions = " + filepath.Join(dir, "accounts.json") + "\n",
		"accounts.json": `{"vhosts":[{"name":"/"}],"users":[{"name":"all","password":"hunter2","tags":""},{"name":"none","password":"hunter2","tags":""}],
			"permissions":[{"user":"all","vhost":"/","configure":".*","write":".*","read":".*"},{"user":"none","vhost":"/","configure":"^$","write":"^$","read":"^$"}]}`,
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	free := thirdparty.Listen(t)
	must(t, free.Close())
	_, distPort, _ := net.SplitHostPort(free.Addr().String())
	_, epmdPort, _ := net.SplitHostPort(epmdServer.Address(t))
	return thirdparty.Unprivileged(t, dir, serverCommand(t, "rabbitmq-server", []string{
		"HOME=" + dir, "ERL_INETRC=" + dir + "/inetrc", "ERL_EPMD_ADDRESS=127.0.0.1", "ERL_EPMD_PORT=" + epmdPort, "RABBITMQ_NODENAME=test@localhost",
		"RABBITMQ_NODE_IP_ADDRESS=127.0.0.1", "RABBITMQ_NODE_PORT=" + port, "RABBITMQ_DIST_PORT=" + distPort,
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=+sbwt none -kernel inet_dist_use_interface {127,0,0,1}", "RABBITMQ_CONF_ENV_FILE=" + dir + "/none",
		"RABBITMQ_CONFIG_FILE=" + dir + "/rabbitmq.conf", "RABBITMQ_MNESIA_BASE=" + dir, "RABBITMQ_LOG_BASE=" + dir,
		"RABBITMQ_ENABLED_PLUGINS_FILE=" + dir + "/plugins",
	}))
}}

// openRabbitChannel waits for the server, and opens a channel as an independent client.
func openRabbitChannel(t *testing.T) (ch *amqp.Channel, address string) {
	t.Helper()
	skipWithoutServers(t)
	address = rabbitServer.Address(t)
	var conn *amqp.Connection
	thirdparty.Await(t, "RabbitMQ responds", func() (err error) {
		conn, err = amqp.DialConfig("amqp://all:hunter2@"+address, amqp.Config{Dial: func(network, to string) (net.Conn, error) {
			return thirdparty.LoopbackOnly().Dial(t.Context(), network, to)
		}})
		return err
	})
	t.Cleanup(func() { conn.Close() })
	ch, err := conn.Channel()
	must(t, err)
	return ch, address
}

func rabbitOptions(url string, targets ...string) load.Options {
	o := load.Options{Node: testNode(), Task: newName(), Source: "/databases/db/etl/out", Targets: targets}
	o.Connection.RabbitMQ = &connection.RabbitMQSettings{ConnectionString: url}
	return o
}

// declareRabbitQueue declares a durable queue with the optional arguments args, and returns its
// new, unique name.
func declareRabbitQueue(t *testing.T, ch *amqp.Channel, args amqp.Table) string {
	t.Helper()
	q, err := ch.QueueDeclare(newName(), true, false, false, false, args)
	must(t, err)
	return q.Name
}

// The destination declares its queue, and sends a repeated batch with the same message ID. The
// first message must be persistent, and have the row as its body, the change vector as its ID and
// the document ID as its partition key. A consumer must see the source and the content type of a
// message. It receives messages again until it acknowledges them, and reports an error once the
// queue is deleted.
func TestRabbitMQ_DeliversAtLeastOnceWithStableMessageIDs(t *testing.T) {
	ch, address := openRabbitChannel(t)
	name := newName()
	o := rabbitOptions("amqp://all:hunter2@"+address, name)
	d := beginDestination(t, rabbitmq.NewDestination, o)
	for range 2 {
		must(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 1, name, `{"a":1}`)))
	}
	got, ok, err := ch.Get(name, true)
	if must(t, err); !ok || string(got.Body) != `{"a":1}` || got.DeliveryMode != amqp.Persistent ||
		got.MessageId != "A:1" || got.Headers["cloudEvents_partitionkey"] != "orders/1" {
		t.Fatalf(`message = %+v, want a persistent message A:1 with body {"a":1} and partition key orders/1`, got)
	}
	must(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 2, name, `{}`)))

	// Unacknowledged messages are redelivered.
	c := openConsumer(t, rabbitmq.NewConsumer, o, nil, name)
	wantMessages(t, c, "A:1 A:2")
	c.Close()
	must(t, c.Open(t.Context(), nil))
	if m := wantMessages(t, c, "A:1 A:2")[0]; m.Source != o.Source || m.Headers["content-type"] != "application/json" {
		t.Errorf("first message = %+v, want source %v and content type application/json", m, o.Source)
	}
	must(t, c.Acknowledge(t.Context()))
	c.Close()
	must(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 3, name, `{}`)))
	must(t, c.Open(t.Context(), nil))
	wantMessages(t, c, "A:3")

	_, err = ch.QueueDelete(name, false, false, false)
	must(t, err)
	_, err = c.Receive(t.Context())
	wantUnavailable(t, err, name)
	c.Close()
	wantUnavailable(t, c.Open(t.Context(), nil), "does not exist")
}

// If a queue sink reads two queues and one of them cannot be read, the messages of the other must
// not be returned to their queue and delivered again. The failing queue is missing, is a RabbitMQ
// stream, has an exclusive consumer, or is deleted after Open. The table maps the name of the
// failing queue to a part of the expected error.
func TestRabbitMQ_FailingQueueCausesNoRedelivery(t *testing.T) {
	ch, address := openRabbitChannel(t)
	stream := declareRabbitQueue(t, ch, amqp.Table{"x-queue-type": "stream"})
	exclusive, deleted := declareRabbitQueue(t, ch, nil), declareRabbitQueue(t, ch, nil)
	_, err := ch.Consume(exclusive, "", false, true, false, false, nil)
	must(t, err)
	must(t, ch.Confirm(false))
	const messages = consume.BatchMax + 100
	for failingQueue, want := range map[string]string{
		"missing": "does not exist", stream: "is a stream", exclusive: "exclusive use by another consumer", deleted: deleted,
	} {
		queue := declareRabbitQueue(t, ch, amqp.Table{"x-queue-type": "quorum"})
		var confirm *amqp.DeferredConfirmation
		for range messages {
			confirm, err = ch.PublishWithDeferredConfirm("", queue, false, false, amqp.Publishing{Body: []byte("{}")})
			must(t, err)
		}
		confirm.Wait()
		o := rabbitOptions("amqp://all:hunter2@" + address)
		c, err := rabbitmq.NewConsumer(consume.Options{Connection: o.Connection, Queues: []string{queue, failingQueue}, Node: o.Node})
		must(t, err)
		t.Cleanup(c.Close)
		ctx, cancel := context.WithTimeout(t.Context(), thirdparty.WaitTimeout)
		t.Cleanup(cancel)
		err = c.Open(ctx, nil)
		if failingQueue == deleted {
			_, err := ch.QueueDelete(deleted, false, false, false)
			must(t, err)
		}
		received := 0
		for err == nil {
			var b consume.Batch
			if b, err = c.Receive(ctx); err == nil {
				received += len(b.Messages)
				must(t, c.Acknowledge(ctx))
			}
		}
		wantUnavailable(t, err, want)
		c.Close()

		c = openConsumer(t, rabbitmq.NewConsumer, o, nil, queue)
		for received < messages {
			b, err := c.Receive(ctx)
			if must(t, err); b.Redelivered {
				t.Fatalf("%s: messages were returned to their queue after %d were acknowledged", want, received)
			}
			received += len(b.Messages)
		}
	}
}

// The first queue has a backlog, but delivers only to its single active consumer, which is another
// client. The sink must stop waiting for that backlog, and report the failure of its second queue.
func TestRabbitMQ_ReportsAFailingQueueIfAnotherConsumerHoldsTheBacklog(t *testing.T) {
	ch, address := openRabbitChannel(t)
	queue := declareRabbitQueue(t, ch, amqp.Table{"x-queue-type": "quorum", "x-single-active-consumer": true})
	stream := declareRabbitQueue(t, ch, amqp.Table{"x-queue-type": "stream"})
	must(t, ch.Qos(1, 0, false))
	_, err := ch.Consume(queue, "", false, false, false, false, nil)
	must(t, err)
	must(t, ch.Confirm(false))
	for range 2 { // The other client receives one message, and the second one waits.
		confirm, err := ch.PublishWithDeferredConfirm("", queue, false, false, amqp.Publishing{Body: []byte("{}")})
		must(t, err)
		confirm.Wait()
	}

	o := rabbitOptions("amqp://all:hunter2@" + address)
	c, err := rabbitmq.NewConsumer(consume.Options{Connection: o.Connection, Queues: []string{queue, stream}, Node: o.Node})
	must(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), thirdparty.WaitTimeout)
	defer cancel()
	must(t, c.Open(ctx, nil))
	if !c.(consume.Redeliverer).HadBacklog() {
		t.Fatal("the consumer found no backlog to wait for")
	}
	_, err = c.Receive(ctx)
	wantUnavailable(t, err, "is a stream")
	must(t, ctx.Err())
}

// A consumer acknowledges a part of its messages from two queues. The next one is throttled: it
// receives the rest, one message of each queue at a time.
func TestRabbitMQ_AcknowledgesAPartAndThrottles(t *testing.T) {
	ch, address := openRabbitChannel(t)
	must(t, ch.Confirm(false))
	const perQueue = 5
	queues := []string{declareRabbitQueue(t, ch, amqp.Table{"x-queue-type": "quorum"}), declareRabbitQueue(t, ch, nil)}
	for i := range 2 * perQueue {
		confirm, err := ch.PublishWithDeferredConfirm("", queues[i%2], false, false, amqp.Publishing{MessageId: fmt.Sprint(i)})
		must(t, err)
		confirm.Wait()
	}
	ctx, cancel := context.WithTimeout(t.Context(), thirdparty.WaitTimeout)
	defer cancel()
	c := openConsumer(t, rabbitmq.NewConsumer, rabbitOptions("amqp://all:hunter2@"+address), nil, queues...).(consume.Redeliverer)
	var first []consume.Message
	for len(first) < 2*perQueue {
		b, err := c.Receive(ctx)
		must(t, err)
		first = append(first, b.Messages...)
	}
	must(t, c.AcknowledgeFirst(ctx, 3))
	c.Close()

	c.Throttle()
	must(t, c.Open(ctx, nil))
	for rest := first[3:]; len(rest) > 0; {
		b, err := c.Receive(ctx)
		must(t, err)
		if len(b.Messages) > len(queues) {
			t.Fatalf("a throttled consumer received %s at once", messageIDs(b.Messages))
		}
		for _, m := range b.Messages {
			i := slices.IndexFunc(rest, func(want consume.Message) bool { return want.ID == m.ID })
			if i < 0 {
				t.Fatalf("received message %s, want one of %s", m.ID, messageIDs(rest))
			}
			rest = slices.Delete(rest, i, i+1)
		}
		must(t, c.Acknowledge(ctx))
	}
}

func TestRabbitMQ_RefusesAStream(t *testing.T) {
	ch, address := openRabbitChannel(t)
	stream := declareRabbitQueue(t, ch, amqp.Table{"x-queue-type": "stream"})
	o := rabbitOptions("amqp://all:hunter2@" + address)
	c, err := rabbitmq.NewConsumer(consume.Options{Connection: o.Connection, Queues: []string{stream}, Node: o.Node})
	must(t, err)
	defer c.Close()
	wantUnavailable(t, c.Open(t.Context(), nil), "is a stream")
}

// A document is refused if its message has no route, exceeds the server's size limit, or goes to a
// missing exchange whose name the script computed ("computed"). If messages have no route, the
// other changes of the batch count as loaded. If a message is too large, only its change is
// refused, but the others do not count as loaded.
//
// A missing exchange that the script names literally ("absent") makes the destination unavailable,
// and a full queue makes it busy.
func TestRabbitMQ_RefusesUndeliverableMessages(t *testing.T) {
	ch, address := openRabbitChannel(t)
	exchange, queue, full := newName(), declareRabbitQueue(t, ch, nil), declareRabbitQueue(t, ch, amqp.Table{"x-max-length": 1, "x-overflow": "reject-publish"})
	must(t, ch.ExchangeDeclare(exchange, "direct", true, false, false, false, nil))
	must(t, ch.QueueBind(queue, "good", exchange, false, nil))
	routedChange := func(n int, exchange, key, body string) load.Change {
		c := brokerChange(t, n, exchange, body)
		c.Rows[0].RoutingKey = key
		return c
	}
	o := rabbitOptions("amqp://all:hunter2@"+address, exchange, "absent")
	o.Definition.SkipAutomaticQueueDeclaration = true
	d := beginDestination(t, rabbitmq.NewDestination, o)

	changes := []load.Change{routedChange(1, exchange, "good", `{}`)}
	for n := range 2500 { // more messages than may wait for publisher confirms at the same time
		changes = append(changes, routedChange(100+n, exchange, "bad", `{}`))
	}
	if r := wantRefused(t, renderAndLoad(t, d, load.Checkpoint{}, changes...), `no queue for the routing key "bad"`); !r.OthersLoaded || len(r.Changes) != 2500 || r.Changes[0] != nil {
		t.Errorf("%d changes are refused, and Loaded = %t; want all 2500 unroutable changes and true", len(r.Changes), r.OthersLoaded)
	}
	large := `{"a":"` + strings.Repeat("x", 100_000) + `"}`
	if r := wantRefused(t, renderAndLoad(t, d, load.Checkpoint{}, routedChange(2, exchange, "good", large), routedChange(3, exchange, "good", `{}`)),
		"allows 100000"); r.OthersLoaded || len(r.Changes) != 1 || r.Changes[0] == nil {
		t.Errorf("refusal = %+v, want Loaded false and only change 0 refused", r)
	}
	_ = wantRefused(t, renderAndLoad(t, d, load.Checkpoint{}, routedChange(4, "computed", "", `{}`)), `exchange "computed" does not exist`)
	wantUnavailable(t, renderAndLoad(t, d, load.Checkpoint{}, routedChange(5, "absent", "", `{}`)), `exchange "absent" does not exist`)
	if _, busy := errors.AsType[*load.BusyError](renderAndLoad(t, d, load.Checkpoint{}, routedChange(6, "", full, `{}`), routedChange(7, "", full, `{}`))); !busy {
		t.Error("publishing to a full queue did not return a *load.BusyError")
	}
	must(t, renderAndLoad(t, d, load.Checkpoint{}, routedChange(8, exchange, "good", `{}`)))
	wantMessages(t, openConsumer(t, rabbitmq.NewConsumer, o, nil, queue), "A:1 A:8")
}

// The proxy cuts the connection after the message that contains "lost confirm", so the destination
// gets no publisher confirm for it. The server may have stored that message, so a consumer may
// receive it twice.
func TestRabbitMQ_ResumesAfterLostConfirmsAndOutages(t *testing.T) {
	_, address := openRabbitChannel(t)
	name, proxy := newName(), thirdparty.NewProxy(t, address)
	d := beginDestination(t, rabbitmq.NewDestination, rabbitOptions("amqp://all:hunter2@"+proxy.Address, name))
	must(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 1, name, `{}`)))
	proxy.SetCut(thirdparty.Cut{AfterRequest: "lost confirm"})
	wantUnavailable(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 2, name, `{"a":"lost confirm"}`)), "")
	proxy.SetDown(true)
	_, err := d.Begin(t.Context(), 1)
	wantUnavailable(t, err, "connect to RabbitMQ")
	proxy.SetDown(false)
	must(t, renderAndLoad(t, d, load.Checkpoint{}, brokerChange(t, 2, name, `{}`), brokerChange(t, 3, name, `{}`)))
	c := openConsumer(t, rabbitmq.NewConsumer, rabbitOptions("amqp://all:hunter2@"+address), nil, name)
	if got := messageIDs(receiveUntil(t, c, "A:3")); got != "A:1 A:2 A:2 A:3" && got != "A:1 A:2 A:3" {
		t.Errorf("received the messages %s, want A:1, A:2 once or twice, and A:3", got)
	}
}

func TestRabbitMQ_CheckReportsTLSAuthAndPermissionProblems(t *testing.T) {
	ch, address := openRabbitChannel(t)
	name := declareRabbitQueue(t, ch, nil)
	must(t, ch.ExchangeDeclare(name, "fanout", true, false, false, false, nil))
	must(t, ch.QueueBind(name, "", name, false, nil))
	wantReport := func(o load.Options, want string) {
		t.Helper()
		d, err := rabbitmq.NewDestination(o)
		must(t, err)
		if got := fmt.Sprintf("%+v", d.Check(t.Context())); !strings.Contains(got, want) || strings.Contains(got, "hunter") {
			t.Errorf("Check() = %s, want it to contain %s and no password", got, want)
		}
	}
	wantReport(rabbitOptions("amqp://all:hunter2@"+address, name, "new", ""), "Error: Missing:[] Guarantee:AtLeastOnce")
	wantReport(rabbitOptions("amqp://all:hunter3@"+address), "username or password not allowed")
	wantReport(rabbitOptions("amqp://none:hunter2@"+address, name), "may not publish to exchange")
	o := rabbitOptions("amqp://all:hunter2@"+address, "new")
	o.Definition.SkipAutomaticQueueDeclaration = true
	wantReport(o, `Exchange "new" does not exist`)
	o.Policy.AllowLoopback = false
	wantReport(o, "Outgoing.AllowLoopback")
	if _, ok, err := ch.Get(name, true); ok || err != nil {
		t.Errorf("the queue has a message or cannot be read (error: %v), want Check to leave it empty", err)
	}

	c, err := rabbitmq.NewConsumer(consume.Options{
		Connection: rabbitOptions("amqp://none:hunter2@" + address).Connection, Queues: []string{name}, Node: testNode(),
	})
	must(t, err)
	defer c.Close()
	wantUnavailable(t, c.Open(t.Context(), nil), "give it the read permission")

	tlsConfig, certificate := brokerTLS()
	secured := tls.NewListener(thirdparty.Listen(t), tlsConfig)
	go proxyTLS(t, secured, address)
	o = rabbitOptions("amqps://all:hunter2@" + secured.Addr().String())
	wantReport(o, "unknown authority")
	o.RootCAs = x509.NewCertPool()
	o.RootCAs.AddCert(certificate)
	wantReport(o, "Reachable:true Server:RabbitMQ ")
}

// proxyTLS terminates TLS in front of the server.
func proxyTLS(t *testing.T, listener net.Listener, address string) {
	t.Helper()
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		server, err := thirdparty.LoopbackOnly().Dial(t.Context(), "tcp", address)
		if err != nil {
			return
		}
		for _, pair := range [][2]net.Conn{{client, server}, {server, client}} {
			go func() {
				_, _ = io.Copy(pair[0], pair[1]) // until either side closes
				pair[0].Close()
			}()
		}
	}
}

func rabbitConnectionString(address string) nodes.Object {
	return nodes.Object{"BrokerType": "RabbitMq", "RabbitMqConnectionSettings": nodes.Object{"ConnectionString": "amqp://all:hunter2@" + address}}
}

func TestRabbitMQ_SinkCountsOnceAcrossKills(t *testing.T) {
	ch, address := openRabbitChannel(t)
	queue := declareRabbitQueue(t, ch, nil)
	testSinkCountsAcrossKills(t, rabbitConnectionString(address), queue, func(from, to int) {
		for n := from; n <= to; n++ {
			must(t, ch.Publish("", queue, false, false, amqp.Publishing{MessageId: fmt.Sprint(n), Body: fmt.Appendf(nil, `{"N":%d}`, n)}))
		}
	})
}

func TestRabbitMQ_RoundTrip(t *testing.T) {
	ch, address := openRabbitChannel(t)
	testRoundTrip(t, rabbitConnectionString(address), declareRabbitQueue(t, ch, nil))
}
