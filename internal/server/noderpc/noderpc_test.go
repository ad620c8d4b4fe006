package noderpc_test

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/noderpc"
)

// fakePeer is a Dialer that serves each connection by calling the function itself as the request
// handler.
type fakePeer func(int) (int, bool)

func (handle fakePeer) Dial(context.Context, string, string) (*transport.Conn, error) {
	client, server := net.Pipe()
	go func() {
		conn := transport.Wrap(server, time.Minute)
		defer func() { _ = conn.Close() }()
		noderpc.Serve(conn, handle)
	}()
	return transport.Wrap(client, time.Minute), nil
}

// The peer adds 1 to the request, and treats a nil request as 0. Call fails if the handler declines
// to respond, as it does for a negative number, or if the peer cannot decode the request.
func TestCall_ReturnsResponseOrError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		increment := fakePeer(func(n int) (int, bool) { return n + 1, n >= 0 })
		check := func(request any, want int, wantErr bool) {
			t.Helper()
			var got int
			err := noderpc.Call(t.Context(), increment, noderpc.Endpoint{}, request, &got)
			if got != want || (err != nil) != wantErr {
				t.Errorf("request %v: got %d, %v; want %d, error %t", request, got, err, want, wantErr)
			}
		}
		check(41, 42, false)
		check(nil, 1, false)
		check(-1, 0, true)
		check("not a number", 0, true)
	})
}

func TestCall_EndsWithContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stalled := fakePeer(func(int) (int, bool) {
			<-t.Context().Done()
			return 0, false
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		err := noderpc.Call(ctx, stalled, noderpc.Endpoint{}, 1, new(int))
		if took := time.Since(start); err == nil || took != time.Second {
			t.Errorf("got %v after %v, want an error after 1s", err, took)
		}
	})
}
