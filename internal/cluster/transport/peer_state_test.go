package transport_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// flakyNetwork fails new connections while failing is set. It does not affect existing connections.
type flakyNetwork struct {
	transport.Network
	failing atomic.Bool
}

func (n *flakyNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	if n.failing.Load() {
		return nil, errors.New("injected failure")
	}
	return n.Network.Dial(ctx, address)
}

// startInMemory starts an endpoint whose address is its Raft ID.
func startInMemory(t *testing.T, network *clustertest.Network, id uint64) (*transport.Endpoint, *flakyNetwork) {
	t.Helper()
	address := fmt.Sprint(id)
	port := network.Join(address)
	flaky := &flakyNetwork{Network: port}
	e := transport.New(transport.Options{
		Network: flaky, Logger: slog.New(slog.DiscardHandler), Now: time.Now, Rand: rand.New(rand.NewPCG(id, 1)),
		Self:      func() transport.Identity { return transport.Identity{ClusterID: "one", RaftID: id, Instance: address} },
		Addresses: func(id uint64) []string { return []string{fmt.Sprint(id)} },
		Receive:   func(uint64, []byte) {},
	})
	go func() { _ = e.Serve(port) }()
	t.Cleanup(func() {
		_ = port.Close()
		e.Close()
	})
	return e, flaky
}

// A lane's failure must not leave a reachable peer marked as down. The Heartbeat lane reconnects
// when the peer sends a handshake, even though nothing is queued, and a failure of the Log lane is
// ignored while the Heartbeat lane is connected.
func TestPeers_ForgetsStaleErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var network clustertest.Network
		a, networkOfA := startInMemory(t, &network, 1)
		b, _ := startInMemory(t, &network, 2)
		wantDown := func(when string, want bool) {
			t.Helper()
			<-time.After(time.Second)
			if state := a.Peers()[0]; state.IsDown() != want {
				t.Errorf("%s: state is %+v, want down = %v", when, state, want)
			}
		}

		networkOfA.failing.Store(true)
		a.Post(2, transport.Heartbeat, nil)
		wantDown("after the Heartbeat lane has failed", true)

		networkOfA.failing.Store(false)
		if err := b.Handshake(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		wantDown("after a handshake from the node", false)

		networkOfA.failing.Store(true)
		a.Post(2, transport.Log, nil)
		wantDown("after the idle Log lane has failed once", false)
	})
}
