package client_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
)

// fakeSubscriptionNodes simulates the nodes a, b and c that serve a subscription. The HTTP client
// of its store follows redirects, as Go's default client does.
type fakeSubscriptionNodes struct {
	// stream responds to the nth request for a stream, counting from 1. A stream is the
	// long-running HTTP response in which a worker receives its batches, one JSON object per line.
	stream func(n int, req *http.Request) (*http.Response, error)
	// ack responds to acknowledgements and to Batch.Extend. If it is nil, both succeed.
	ack func(batch string) *http.Response

	mu     sync.Mutex // guards the fields below
	silent string     // node that responds to no request, or ""
	// streams counts the requests that open a stream.
	streams int
	// log lists the POST requests and loads. An entry has the node, the last element of the path,
	// and the batch ID and body if there are any, as in "a stream" or "a ack 1".
	log []string
}

func (f *fakeSubscriptionNodes) open(tb testing.TB) *client.Store {
	tb.Helper()
	store, err := client.Open(tb.Context(), client.Config{URLs: []string{"http://a"}, Database: "shop", HTTPClient: &http.Client{Transport: f}})
	must(tb, err)
	tb.Cleanup(func() { _ = store.Close(context.WithoutCancel(tb.Context())) })
	return store
}

func (f *fakeSubscriptionNodes) RoundTrip(req *http.Request) (*http.Response, error) {
	route, body := path.Base(req.URL.Path), []byte{}
	if req.Body != nil {
		body, _ = io.ReadAll(req.Body)
	}
	f.mu.Lock()
	if route == "stream" {
		f.streams++
	}
	if req.Method == http.MethodPost || route == "docs" {
		f.log = append(f.log, strings.Join(strings.Fields(fmt.Sprint(req.URL.Host, " ", route, " ", req.URL.Query().Get("batch"), " ", string(body))), " "))
	}
	n, silent := f.streams, f.silent == req.URL.Host
	f.mu.Unlock()
	switch {
	case silent:
		<-req.Context().Done()
		return nil, req.Context().Err()
	case route == "stream":
		return f.stream(n, req)
	case route == "topology":
		node := func(host string) string {
			return fmt.Sprintf(`{"Url":"http://%s","ClusterTag":%q,"Database":"shop","ServerRole":"Member"}`, host, strings.ToUpper(host))
		}
		return newResponse(200, `{"Etag":1,"Nodes":[`+node("a")+","+node("b")+","+node("c")+`]}`), nil
	case route == "bulk_docs":
		return newResponse(201, `{"Results":[{}]}`), nil
	case (route == "ack" || route == "extend") && f.ack != nil:
		return f.ack(req.URL.Query().Get("batch")), nil
	}
	return newResponse(204, ""), nil
}

func (f *fakeSubscriptionNodes) wantLog(t *testing.T, want ...string) {
	t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if diff := cmp.Diff(f.log, want); diff != "" {
		t.Errorf("requests (-got +want):\n%s", diff)
	}
}

// streamResponse returns a response that sends the parts at intervals of one second, and then stays
// silent. An empty part breaks the connection. The body returns short reads, so that long lines
// arrive in pieces.
func streamResponse(req *http.Request, parts ...string) (*http.Response, error) {
	in, out := io.Pipe()
	context.AfterFunc(req.Context(), func() { out.CloseWithError(req.Context().Err()) })
	go func() {
		for _, part := range parts {
			if part == "" {
				out.CloseWithError(syscall.ECONNRESET)
				return
			}
			_, _ = io.WriteString(out, part)
			select {
			case <-time.After(time.Second):
			case <-req.Context().Done():
				return
			}
		}
	}()
	resp := newResponse(200, "")
	resp.Body = struct {
		io.Reader
		io.Closer
	}{iotest.HalfReader(in), in}
	return resp, nil
}

func redirectTo(host string) (*http.Response, error) {
	resp := newResponse(307, `{"Message":"not the owner"}`)
	resp.Header.Set("Location", "http://"+host+"/databases/shop/subscriptions/stream?name=s")
	return resp, nil
}

// errorResponse returns a response with the given status and the message "no". class is the name of
// the exception in the body, from which the client chooses its error type.
func errorResponse(status int, class string) *http.Response {
	return newResponse(status, `{"Type":"Raven.`+class+`","Message":"no"}`)
}

// batchText returns the lines of a batch on a stream: its header, the given lines, and its end.
func batchText(id string, lines ...string) string {
	return fmt.Sprintf("{\"Batch\":%q,\"Size\":%d}\n%s\n{\"EndOfBatch\":%[1]q}\n", id, len(lines), strings.Join(lines, "\n"))
}

func itemLine(id string) string {
	return `{"Item":{"Name":"Ann","@metadata":{"@id":"` + id + `","@change-vector":"A:1-x","@collection":"Members"}},"Try":1}`
}

const (
	// heartbeat is the blank line that a node sends on a stream to show that it is alive.
	heartbeat = "\n"
	// noDocsLeft is the last line of a stream whose worker has processed all documents. It makes
	// Consume return nil.
	noDocsLeft = `{"Closed":"done","Type":"Raven.SubscriptionClosedException","NoDocsLeft":true}` + "\n"
)

type member struct {
	ID   string `json:"-" rookery:"id"`
	Name string
}

func acceptAll(context.Context, *client.Batch[member]) error { return nil }

// The batch has an ordinary item, a large one with escapes, unknown properties and nested metadata,
// a deletion, an error of the subscription's query, and a document that does not fit the type. Each
// expected line has the item's ID, Try, Deleted and error type, followed by the ID and the length
// of the name in its Doc, if it has one. The failures must be reported even though the handler
// clears b.Items.
func TestConsume_DecodesItemsAndFailsSome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		long := strings.Repeat("x", 300<<10)
		f := &fakeSubscriptionNodes{stream: func(_ int, req *http.Request) (*http.Response, error) {
			return streamResponse(req, heartbeat, batchText("1",
				itemLine("m/1"),
				`{"Try":3,"New":[1],"Item":{"@metadata":{"@id":"m/\"2\u00e4"},"Name":"`+long+`","In":{"@metadata":{"@id":"other"}}}}`,
				`{"Item":{"@metadata":{"@id":"m/3","@deleted":true}}}`,
				`{"Item":{"@metadata":{"@id":"m/4"}},"Exception":"boom"}`,
				`{"Item":{"Name":5,"@metadata":{"@id":"m/5"}}}`,
			), noDocsLeft)
		}}
		var got []string
		must(t, client.Consume(t.Context(), f.open(t), "s", client.WorkerOptions{}, func(_ context.Context, b *client.Batch[member]) error {
			for _, item := range b.Items {
				line := fmt.Sprintf("%s %d %t %T", item.ID, item.Try, item.Deleted, item.Err)
				if item.Doc != nil {
					line += fmt.Sprint(" ", item.Doc.ID, " ", len(item.Doc.Name))
				}
				got = append(got, line)
			}
			b.Items[0].RetryAfter(90*time.Second, errors.New("later"))
			b.Items[3].Fail(b.Items[3].Err)
			b.Items = nil
			return nil
		}))
		want := []string{
			"m/1 1 false <nil> m/1 3", `m/"2ä 3 false <nil> m/"2ä 307200`, "m/3 1 true <nil>",
			"m/4 1 false *client.ScriptError", "m/5 1 false *client.DecodeError",
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("items (-got +want):\n%s", diff)
		}
		f.wantLog(t, "a stream", `a ack 1 {"Failed":[{"Id":"m/1","Error":"later","RetryAfter":"0.00:01:30.0000000"},{"Id":"m/4","Error":"boom"}]}`)
	})
}

// A large batch is decoded in parallel, and its items stay valid while later batches are read.
func TestConsume_KeepsItemsValid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []string
		for i := range 600 {
			lines = append(lines, fmt.Sprintf(`{"Item":{"N":%d,"@metadata":{"@id":"m/%[1]d"},"After":1}}`, i))
		}
		f := &fakeSubscriptionNodes{stream: func(_ int, req *http.Request) (*http.Response, error) {
			return streamResponse(req, batchText("1", lines[:301]...), batchText("2", lines[301:]...), noDocsLeft)
		}}
		var items []*client.Item[json.RawMessage]
		must(t, client.Consume(t.Context(), f.open(t), "s", client.WorkerOptions{}, func(_ context.Context, b *client.Batch[json.RawMessage]) error {
			items = append(items, b.Items...)
			return nil
		}))
		for i, line := range lines {
			if got := items[i]; `{"Item":`+string(got.JSON)+`}` != line || string(*got.Doc) != fmt.Sprintf(`{"N":%d,"After":1}`, i) {
				t.Fatalf("item %d: JSON = %s, Doc = %s, want the sent item with and without metadata", i, got.JSON, *got.Doc)
			}
		}
	})
}

// The arguments of wantError are the name of the error type that Consume must return, and the
// response of every node to a request for a stream. Only for a NodesDownError does the worker make
// more than one such request, because it keeps trying until GiveUpAfter has passed.
//
//nolint:bodyclose // the worker closes what the scripted nodes answer
func TestConsume_EndsWithTypedErrors(t *testing.T) {
	wantError := func(want string, stream func(*http.Request) (*http.Response, error)) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			nodes := &fakeSubscriptionNodes{stream: func(_ int, req *http.Request) (*http.Response, error) { return stream(req) }}
			err := client.Consume(t.Context(), nodes.open(t), "s", client.WorkerOptions{GiveUpAfter: time.Minute}, acceptAll)
			if got := fmt.Sprintf("%T", err); got != "*client."+want || nodes.streams > 1 != (want == "NodesDownError") {
				t.Errorf("got %s (%v) after %d requests, want %s", got, err, nodes.streams, want)
			}
		})
	}
	rejectWith := func(status int, class string) func(*http.Request) (*http.Response, error) {
		return func(*http.Request) (*http.Response, error) { return errorResponse(status, class), nil }
	}
	sendLine := func(line string) func(*http.Request) (*http.Response, error) {
		return func(req *http.Request) (*http.Response, error) { return streamResponse(req, line+"\n") }
	}
	wantError("SubscriptionMissingError", rejectWith(500, "SubscriptionDoesNotExistException"))
	wantError("SubscriptionInUseError", rejectWith(409, "SubscriptionInUseException"))
	wantError("SubscriptionClosedError", rejectWith(409, "SubscriptionClosedException"))
	wantError("SubscriptionInvalidError", rejectWith(400, "SubscriptionInvalidStateException"))
	wantError("AuthorizationError", rejectWith(403, "AuthorizationException"))
	wantError("DatabaseMissingError", rejectWith(503, "DatabaseDoesNotExistException"))
	wantError("UnsupportedError", rejectWith(404, "RouteNotFoundException"))
	wantError("NodesDownError", rejectWith(503, "DatabaseDisabledException"))
	wantError("SubscriptionInUseError", sendLine(`{"Closed":"taken over","Type":"Raven.SubscriptionInUseException"}`))
	wantError("SubscriptionClosedError", sendLine(`{"Closed":"dropped"}`))
	wantError("AnswerError", sendLine(`<html>`))
	wantError("AnswerError", sendLine(`{"Item":{"Name":"no metadata"}}`))
	wantError("AnswerError", sendLine(`{"EndOfBatch":"1"}`))
}

// The worker follows a redirect to node c, and the URL of node b in the last line of a stream. It
// ignores c.example and elsewhere.example, which are not in the topology, and tries node a in both
// cases.
func TestConsume_FollowsTheOwnerWithinTheTopology(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeSubscriptionNodes{stream: func(n int, req *http.Request) (*http.Response, error) {
			switch n {
			case 1:
				return redirectTo("c")
			case 2:
				return streamResponse(req, batchText("1", itemLine("m/1")), `{"Closed":"moved","Url":"http://b","CanReconnect":true}`+"\n")
			case 3:
				return redirectTo("c.example")
			case 4:
				return streamResponse(req, `{"Closed":"moved","Url":"http://elsewhere.example","CanReconnect":true}`+"\n")
			}
			return streamResponse(req, noDocsLeft)
		}}
		must(t, client.Consume(t.Context(), f.open(t), "s", client.WorkerOptions{}, acceptAll))
		f.wantLog(t, "a stream", "c stream", "c ack 1", "b stream", "a stream", "a stream")
	})
}

// Node A owns the subscription and then fails, and the other nodes keep redirecting to it for 600
// ms. The arguments of checkFailover are whether node A goes silent rather than refusing
// connections, the time within which the worker must have finished on another node, and the parts
// of the stream that node A sends before it fails.
func TestConsume_FindsTheNewOwnerSoon(t *testing.T) {
	checkFailover := func(goesSilent bool, within time.Duration, parts ...string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			var lostAt time.Time
			nodes := &fakeSubscriptionNodes{}
			nodes.stream = func(n int, req *http.Request) (*http.Response, error) {
				switch {
				case n == 1:
					return streamResponse(req, parts...)
				case req.URL.Host == "a":
					return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
				case time.Since(lostAt) < 600*time.Millisecond:
					return redirectTo("a")
				}
				return streamResponse(req, noDocsLeft)
			}
			connected := func(node string) {
				nodes.mu.Lock()
				defer nodes.mu.Unlock()
				if node == "A" {
					lostAt = time.Now()
					nodes.silent = map[bool]string{true: "a"}[goesSilent]
				}
			}
			must(t, client.Consume(t.Context(), nodes.open(t), "s", client.WorkerOptions{OnConnect: connected}, acceptAll))
			if took := time.Since(lostAt); took > within {
				t.Errorf("%q: took %v, want %v at most", parts, took, within)
			}
		})
	}
	checkFailover(false, 700*time.Millisecond, "")                             // the process is killed
	checkFailover(true, 700*time.Millisecond, batchText("1", itemLine("m/1"))) // silent before the acknowledgement
	checkFailover(true, 2*time.Second, heartbeat)                              // silent while idle
}

// The first stream breaks while the handler is running, and the second never sends a heartbeat. The
// worker reports these two lost connections to OnRetry. It does not report the rejections that
// follow, because it overcomes them quickly.
func TestConsume_ReconnectsAfterLostConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeSubscriptionNodes{stream: func(n int, req *http.Request) (*http.Response, error) {
			switch {
			case n == 1:
				return streamResponse(req, batchText("1", itemLine("m/1")), "")
			case n == 2:
				return streamResponse(req) // half-open: the node responds, but the stream has no heartbeats
			case n < 10:
				// The server has not yet noticed that the previous connection is gone.
				return errorResponse(409, "SubscriptionInUseException"), nil
			}
			return streamResponse(req, noDocsLeft)
		}}
		retries := 0
		o := client.WorkerOptions{OnRetry: func(error) { retries++ }, OnAcknowledge: func(int) { t.Error("a lost batch was acknowledged") }}
		must(t, client.Consume(t.Context(), f.open(t), "s", o, func(ctx context.Context, _ *client.Batch[member]) error {
			<-ctx.Done()
			return ctx.Err()
		}))
		if retries != 2 {
			t.Errorf("OnRetry was called %d times, want 2", retries)
		}
	})
}

// For every batch, the node responds that the visibility timeout has expired. The worker learns
// this from Extend for batch 1, which it then does not acknowledge, and from the acknowledgement
// for batch 2. It reports both to OnRetry, and stays on the same stream.
func TestConsume_ContinuesAfterExpiredBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeSubscriptionNodes{ack: func(string) *http.Response { return errorResponse(409, "BatchExpiredException") }}
		f.stream = func(_ int, req *http.Request) (*http.Response, error) {
			return streamResponse(req, batchText("1", itemLine("m/1")), batchText("2", itemLine("m/2")), noDocsLeft)
		}
		expired := 0
		o := client.WorkerOptions{OnRetry: func(err error) { wantAs[*client.BatchExpiredError](t, err); expired++ }}
		must(t, client.Consume(t.Context(), f.open(t), "s", o, func(ctx context.Context, b *client.Batch[member]) error {
			if b.Items[0].ID == "m/1" {
				return b.Extend(ctx, time.Minute)
			}
			return nil
		}))
		if f.wantLog(t, "a stream", "a extend 1", "a ack 2"); expired != 2 {
			t.Errorf("OnRetry was called %d times, want 2", expired)
		}
	})
}

// The arguments of check are the handler, the error that Consume must return, and the expected
// requests. If the handler returns nil, the batch is acknowledged even though the handler has
// canceled the context or closed the store.
func TestConsume_StopsOnCancelHandlerErrorOrClose(t *testing.T) {
	check := func(handle func(ctx context.Context, store *client.Store, cancel func()) error, want error, wantLog ...string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			nodes := &fakeSubscriptionNodes{stream: func(_ int, req *http.Request) (*http.Response, error) {
				return streamResponse(req, batchText("1", itemLine("m/1")))
			}}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			store := nodes.open(t)
			err := client.Consume(ctx, store, "s", client.WorkerOptions{}, func(ctx context.Context, _ *client.Batch[member]) error { return handle(ctx, store, cancel) })
			if !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
			nodes.wantLog(t, wantLog...)
		})
	}
	check(func(_ context.Context, _ *client.Store, cancel func()) error { cancel(); return nil }, context.Canceled, "a stream", "a ack 1")
	check(func(context.Context, *client.Store, func()) error { return io.ErrUnexpectedEOF }, io.ErrUnexpectedEOF, "a stream")
	check(func(ctx context.Context, s *client.Store, _ func()) error { return s.Close(ctx) }, client.ErrClosed, "a stream", "a ack 1")
}

// A batch's session loads items and included documents without a request, and saves on the node
// that serves the stream. It does not track the projection m/3 or the revision pair m/4, so it
// cannot delete them. SessionWith tracks only the items that it is given.
func TestBatch_SessionTracksItemsAndIncludes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeSubscriptionNodes{stream: func(n int, req *http.Request) (*http.Response, error) {
			if n == 1 {
				return redirectTo("b")
			}
			return streamResponse(req, batchText("1", itemLine("m/1"), itemLine("m/2"),
				`{"Item":{"Name":"part","@metadata":{"@id":"m/3","@projection":true}}}`,
				`{"Item":{"Current":{},"Previous":null,"@metadata":{"@id":"m/4"}}}`,
				`{"Includes":{"M/9":{"Name":"Bo","@metadata":{"@id":"M/9","@change-vector":"A:9-x"}},"m/8":null}}`,
			), noDocsLeft)
		}}
		must(t, client.Consume(t.Context(), f.open(t), "s", client.WorkerOptions{}, func(ctx context.Context, b *client.Batch[member]) error {
			b.Items[0].Doc.Name = "Anna"
			s, err := b.Session()
			must(t, err)
			got, err := client.LoadMany[member](ctx, s, []string{"m/2", "m/8", "m/9"})
			if err != nil || got["m/2"] != b.Items[1].Doc || got["m/8"] != nil || got["m/9"].Name != "Bo" || s.Requests() != 0 {
				t.Errorf("LoadMany = %v, %v after %d requests, want the batch's item and includes after 0", got, err, s.Requests())
			}
			wantAs[*client.UsageError](t, s.Delete(b.Items[2].Doc))
			wantAs[*client.UsageError](t, s.Delete(b.Items[3].Doc))
			must(t, s.SaveChanges(ctx))

			s, err = b.SessionWith(client.SessionOptions{}, b.Items[1])
			must(t, err)
			wantAs[*client.UsageError](t, s.Delete(b.Items[0].Doc))
			must(t, s.Delete(b.Items[1].Doc))
			return s.SaveChanges(ctx)
		}))
		f.wantLog(t, "a stream", "b stream",
			`b bulk_docs {"Commands":[{"Type":"PUT","Id":"m/1","ChangeVector":"A:1-x","Document":{"Name":"Anna","@metadata":{"@collection":"Members"}}}]}`,
			`b bulk_docs {"Commands":[{"Type":"DELETE","Id":"m/2","ChangeVector":"A:1-x"}]}`, "b ack 1")
	})
}

// BenchmarkConsume measures the client alone, on documents of 1 KB with 20 fields.
func BenchmarkConsume(b *testing.B) {
	type order struct {
		Company, Note string
		Lines         []struct {
			Product  string
			Quantity int
			Price    float64
		}
	}
	line := `{"Product":"products/77-A","Quantity":12,"Price":14.5}`
	item := `{"Item":{"Company":"companies/85-A","Note":"` + strings.Repeat("n", 500) + `","Lines":[` + strings.Repeat(line+",", 5) + line +
		`],"@metadata":{"@id":"orders/1","@change-vector":"A:1-kR0AAAAAAAAAAAAAAAAAAA","@collection":"Orders","@last-modified":"2030-01-01T00:00:00.0000000Z"}},"Try":1}`
	const count = 4096
	batch := batchText("1", strings.Repeat(item+"\n", count-1)+item)
	b.Run("as=RawMessage", func(b *testing.B) { benchmarkConsume[json.RawMessage](b, batch, count) })
	b.Run("as=struct", func(b *testing.B) { benchmarkConsume[order](b, batch, count) })
}

func benchmarkConsume[T any](b *testing.B, batch string, count int) {
	b.Helper()
	in, out := io.Pipe()
	text, stop := []byte(batch), errors.New("enough")
	send := func() { go func() { _, _ = out.Write(text) }() }
	f := &fakeSubscriptionNodes{stream: func(_ int, req *http.Request) (*http.Response, error) {
		context.AfterFunc(req.Context(), func() { _ = out.Close() })
		return &http.Response{StatusCode: 200, Body: in}, nil
	}}
	b.SetBytes(int64(len(text)))
	b.ReportAllocs()
	done := 0
	o := client.WorkerOptions{OnConnect: func(string) { send() }, OnAcknowledge: func(int) { send() }}
	err := client.Consume(b.Context(), f.open(b), "s", o, func(context.Context, *client.Batch[T]) error {
		if done++; done == b.N {
			return stop
		}
		return nil
	})
	if !errors.Is(err, stop) {
		b.Fatal(err)
	}
	b.ReportMetric(float64(b.N*count)/b.Elapsed().Seconds(), "docs/s")
}
