package demo

import (
	"context"
	"net"
	"sync"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/node"
)

// faultInjector sits between a demo node and its disk and network. Only the demo's console commands
// control it: no setting, flag or route does, and a node of "rookery serve" has none.
type faultInjector struct {
	disk    *errorfs.FS
	network transport.Network

	mu          sync.Mutex    // guards the fields below
	resumed     chan struct{} // closed when the pause ends; nil if not paused
	diskResumed chan error    // closed when the disk stall ends; nil if not stalled
	diskFull    bool
}

func newFaultInjector(network transport.Network) *faultInjector {
	f := &faultInjector{disk: errorfs.New(vfs.OS()), network: network}
	f.disk.Fail(f.diskFault)
	return f
}

// install routes the disk and network access of a node that is about to start through f.
func (f *faultInjector) install(o *node.Options) {
	o.FS, o.Network = f.disk, f
	for i, l := range o.Listeners {
		o.Listeners[i] = pausableListener{l, f}
	}
	listen := o.ListenNodes
	o.ListenNodes = func(previousAddress string) (net.Listener, string, error) {
		l, address, err := listen(previousAddress)
		if err != nil {
			return nil, "", err
		}
		return pausableListener{l, f}, address, nil
	}
}

// diskFault returns the fault to inject for a file system operation, or nil. As on a real disk,
// space that a file has already allocated stays writable when the disk is full.
func (f *faultInjector) diskFault(op errorfs.Op) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.diskResumed != nil && op.HasKind(errorfs.MutatingKinds()...):
		return &errorfs.WaitError{Until: f.diskResumed}
	case f.diskFull && op.Kind == errorfs.Allocate:
		return vfs.ErrNoSpace
	}
	return nil
}

func (f *faultInjector) stallDisk() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.diskResumed == nil {
		f.diskResumed = make(chan error)
	}
}

// fillDisk makes the disk behave as if it were full (see diskFault). It writes nothing.
func (f *faultInjector) fillDisk() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.diskFull = true
}

// pause freezes all connections of the node, so that it looks like a suspended process to its
// peers.
func (f *faultInjector) pause() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.resumed == nil {
		f.resumed = make(chan struct{})
	}
}

// resume ends a pause, and reports whether the node was paused.
func (f *faultInjector) resume() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.resumed == nil {
		return false
	}
	close(f.resumed)
	f.resumed = nil
	return true
}

// clearAll ends all faults.
func (f *faultInjector) clearAll() {
	f.resume()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.diskResumed != nil {
		close(f.diskResumed)
	}
	f.diskResumed, f.diskFull = nil, false
}

// active reports which faults are in effect.
func (f *faultInjector) active() (paused, diskStalled, diskFull bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.resumed != nil, f.diskResumed != nil, f.diskFull
}

// waitWhilePaused blocks until the node is not paused or done is closed.
func (f *faultInjector) waitWhilePaused(done <-chan struct{}) {
	f.mu.Lock()
	resumed := f.resumed
	f.mu.Unlock()
	if resumed != nil {
		select {
		case <-resumed:
		case <-done:
		}
	}
}

// Dial connects to address once the node is not paused, and returns a connection that blocks during
// pauses.
func (f *faultInjector) Dial(ctx context.Context, address string) (net.Conn, error) {
	f.waitWhilePaused(ctx.Done())
	return f.wrapConn(f.network.Dial(ctx, address))
}

// wrapConn takes the results of a Dial or an Accept, and makes the connection pausable.
func (f *faultInjector) wrapConn(conn net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return &pausableConn{Conn: conn, faults: f, closed: make(chan struct{})}, nil
}

// pausableListener accepts connections that block while their node is paused.
type pausableListener struct {
	net.Listener
	faults *faultInjector
}

func (l pausableListener) Accept() (net.Conn, error) { return l.faults.wrapConn(l.Listener.Accept()) }

// pausableConn blocks reads and writes while its node is paused. No data is lost.
type pausableConn struct {
	net.Conn
	faults    *faultInjector
	closeOnce sync.Once
	// closed is closed by Close, which releases the reads and writes that wait for a pause to end.
	closed chan struct{}
}

// Read waits after reading rather than before, so that a pause also holds back the result of a read
// that was already in progress.
func (c *pausableConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.faults.waitWhilePaused(c.closed)
	return n, err
}

func (c *pausableConn) Write(b []byte) (int, error) {
	c.faults.waitWhilePaused(c.closed)
	return c.Conn.Write(b)
}

func (c *pausableConn) Close() error {
	c.closeOnce.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

// NetConn returns the underlying connection, for callers that query the socket.
func (c *pausableConn) NetConn() net.Conn { return c.Conn }
