package admission

import (
	"errors"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

const testFilesMax = 1000 // The reserve is 100.

// fakeProcess is a listener that always has a client waiting, in a process with testFilesMax
// descriptors.
type fakeProcess struct {
	net.Listener
	t       *testing.T
	files   atomic.Int64
	limiter *ConnLimiter
	http    net.Listener
	// delaysClose keeps a connection open after the limiter has set its deadline.
	delaysClose bool
}

func newFakeProcess(t *testing.T, ownFiles int64) *fakeProcess {
	t.Helper()
	p := &fakeProcess{t: t, limiter: NewConnLimiter(0)}
	p.files.Store(ownFiles)
	p.limiter.files = newFileBudget(testFilesMax, p.files.Load)
	p.http = p.limiter.HTTPListener(p)
	return p
}

func (p *fakeProcess) Accept() (net.Conn, error) {
	if p.files.Load() >= testFilesMax {
		return nil, &net.OpError{Op: "accept", Err: syscall.EMFILE}
	}
	p.files.Add(1)
	return &fakeConn{process: p}, nil
}

func (p *fakeProcess) Close() error { return nil }

// connect accepts n HTTP connections, and takes each through the given states.
func (p *fakeProcess) connect(n int, states ...http.ConnState) (conns []*fakeConn) {
	p.t.Helper()
	for range n {
		conn, err := p.http.Accept()
		if err != nil {
			p.t.Fatal(err)
		}
		p.limiter.ConnState(conn, http.StateNew)
		for _, state := range states {
			p.limiter.ConnState(conn, state)
		}
		conns = append(conns, conn.(*fakeConn))
	}
	return conns
}

func (p *fakeProcess) wantReserve() {
	p.t.Helper()
	if got := p.files.Load(); got > 900 {
		p.t.Fatalf("%d files are open, want at most 900", got)
	}
}

type fakeConn struct {
	net.Conn
	process *fakeProcess
	closed  bool
	expired bool // the read deadline has passed
}

func (c *fakeConn) SetReadDeadline(time.Time) error {
	c.expired = true
	if !c.process.delaysClose {
		c.Close()
		c.process.limiter.ConnState(c, http.StateClosed)
	}
	return nil
}

func (c *fakeConn) Close() error {
	c.closed = true
	c.process.files.Add(-1)
	return nil
}

func isClosed(c *fakeConn) bool { return c.closed }

func TestConnLimiter_ClosesLongestIdleConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newFakeProcess(t, 0)
		p.limiter.limit = 30
		busy := p.connect(27, http.StateIdle, http.StateActive)
		older := p.connect(2, http.StateIdle)
		<-time.After(time.Minute)
		newer := p.connect(1, http.StateIdle)
		<-time.After(time.Minute)
		p.connect(2, http.StateActive)
		if !older[0].closed || !older[1].closed || newer[0].closed {
			t.Error("want only the two older connections closed")
		}
		p.limiter.ConnState(older[0], http.StateClosed)
		p.connect(1, http.StateActive)
		start := time.Now()
		p.connect(1, http.StateActive)
		if got := time.Since(start); got != acceptDelayMax {
			t.Errorf("accepting took %v without idle connections, want %v", got, acceptDelayMax)
		}
		if closed := slices.ContainsFunc(busy, isClosed); closed || p.limiter.Open() != 31 {
			t.Errorf("closed a busy connection: %t, %d are open; want false and 31", closed, p.limiter.Open())
		}
	})
}

func TestConnLimiter_CountsFilesOfNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, states := range [][]http.ConnState{{http.StateActive, http.StateIdle}, nil} {
			p := newFakeProcess(t, 400)
			for range 2 * testFilesMax {
				p.connect(1, states...)
				p.wantReserve()
			}
			<-time.After(idleTimeMin)
			p.files.Add(90)
			p.limiter.RestoreFileReserve()
			p.wantReserve()
		}
	})
}

func TestConnLimiter_ClosesStalledHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, listen := range []func(*ConnLimiter, net.Listener) net.Listener{
			(*ConnLimiter).HTTPListener, (*ConnLimiter).NodeListener,
		} {
			p := newFakeProcess(t, 400)
			l := listen(p.limiter, p)
			finished := &fakeConn{process: p}
			p.limiter.TrackHandshake(finished)()
			for range 2 * testFilesMax {
				conn, err := l.Accept()
				if err != nil {
					t.Fatal(err)
				}
				p.limiter.TrackHandshake(conn)
				p.wantReserve()
			}
			if finished.closed {
				t.Error("closed a connection after its handshake")
			}
		}
	})
}

func TestConnLimiter_ClosesIdleConnectionsIfAcceptLacksFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newFakeProcess(t, testFilesMax-2)
		p.connect(2, http.StateIdle)
		<-time.After(idleTimeMin)
		p.connect(2, http.StateActive)
		if _, err := p.http.Accept(); !errors.Is(err, syscall.EMFILE) {
			t.Errorf("Accept = %v without idle connections, want EMFILE", err)
		}
	})
}

func TestConnLimiter_KeepsHalfOfReserveFromBusyClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newFakeProcess(t, 400)
		p.connect(550, http.StateActive)
		start := time.Now()
		if _, err := p.limiter.NodeListener(p).Accept(); err != nil || time.Since(start) > 0 {
			t.Errorf("accepting a node took %v and returned %v, want no delay", time.Since(start), err)
		}
		time.AfterFunc(time.Minute, func() { p.http.Close() })
		if _, err := p.http.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept = %v, want it to wait until the listener is closed", err)
		}
	})
}

// queueListener accepts the connections in a slice, and then reports that it is closed.
type queueListener struct {
	net.Listener
	conns []net.Conn
}

func (l *queueListener) Accept() (net.Conn, error) {
	if len(l.conns) == 0 {
		return nil, net.ErrClosed
	}
	conn := l.conns[0]
	l.conns = l.conns[1:]
	return conn, nil
}

func TestConnLimiter_SharedPortClosesClientsOverLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newFakeProcess(t, 400)
		busy := p.connect(500, http.StateActive)
		dispatched := new(queueListener)
		socket, shared := p.limiter.NodeListener(p), p.limiter.SharedHTTPListener(dispatched)
		wantServed := func(clients, want int) {
			t.Helper()
			start, served := time.Now(), 0
			for range clients {
				conn, err := socket.Accept()
				if err != nil {
					t.Fatal(err)
				}
				dispatched.conns = append(dispatched.conns, conn)
				if _, err := shared.Accept(); err == nil {
					p.limiter.ConnState(conn, http.StateNew)
					p.limiter.ConnState(conn, http.StateActive)
					served++
				} else if !conn.(*fakeConn).closed {
					t.Fatal("a refused connection is still open")
				}
			}
			if served != want || time.Since(start) > 0 {
				t.Fatalf("served %d of %d clients in %v, want %d at once", served, clients, time.Since(start), want)
			}
		}
		for range 50 { // half of the reserve
			wantServed(20, 1)
			<-time.After(acceptDelayMax)
		}
		wantServed(20, 0)
		for _, conn := range busy {
			p.limiter.ConnState(conn, http.StateIdle)
		}
		<-time.After(idleTimeMin)
		wantServed(200, 200)
		p.wantReserve()
	})
}

func TestConnLimiter_AcceptsNodeAsSoonAsHandshakeEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newFakeProcess(t, 400)
		p.connect(500, http.StateActive)
		var done func()
		for range exemptConnectionsMax {
			done = p.limiter.TrackHandshake(&fakeConn{process: p})
		}
		time.AfterFunc(time.Millisecond, done)
		start := time.Now()
		if _, err := p.limiter.NodeListener(p).Accept(); err != nil || time.Since(start) != time.Millisecond {
			t.Errorf("Accept took %v and returned %v, want 1ms", time.Since(start), err)
		}
	})
}

func TestConnLimiter_DoesNotCloseExcessTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newFakeProcess(t, 400)
		p.delaysClose = true
		conns := p.connect(500, http.StateIdle)
		<-time.After(idleTimeMin)
		p.connect(1, http.StateActive)
		p.limiter.RestoreFileReserve()
		expired := slices.DeleteFunc(conns, func(c *fakeConn) bool { return !c.expired })
		if got, want := len(expired), 1+500/closedShare; got != want {
			t.Fatalf("%d connections were signaled, want %d", got, want)
		}
		p.limiter.ConnState(expired[0], http.StateActive) // its request was faster than the signal
		for _, conn := range expired[1:] {
			p.limiter.ConnState(conn, http.StateClosed)
		}
		if got, want := p.limiter.Open(), int64(502-len(expired)); got != want || p.limiter.closing.Load() != 0 {
			t.Errorf("%d connections are open and %d closing, want %d and 0", got, p.limiter.closing.Load(), want)
		}
	})
}

func TestConnLimiter_CountsFilesRarelyBelowHalfOfLimit(t *testing.T) {
	for ownFiles, want := range map[int64]int{100: 2, 600: 2 * lowUsageCountPeriod} {
		p := newFakeProcess(t, ownFiles)
		p.connect(50, http.StateActive)
		counts := 0
		p.limiter.files.count = func() int64 {
			counts++
			return p.files.Load()
		}
		for range 2 * lowUsageCountPeriod {
			p.limiter.RestoreFileReserve()
		}
		if counts != want {
			t.Errorf("counted %d times with %d files, want %d", counts, ownFiles, want)
		}
	}
}

func TestCountOpenFiles(t *testing.T) {
	if runtime.GOOS != "linux" && runtime.GOOS != "darwin" {
		t.Skip("sockets have no limit here")
	}
	const opened = 50
	for range opened {
		f, err := os.Open(os.DevNull)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
	}
	if got := countOpenFiles(); got < opened || got >= openFilesMax() {
		t.Errorf("countOpenFiles = %d, want at least %d, and less than the limit", got, opened)
	}
}
