package clustertest

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// connState is shared by the two ends of a connection. Network.mu guards it.
type connState struct {
	sawHandshake  bool // the first write, which names the service, has been seen
	isMessageConn bool // the connection carries Raft messages, which are posted (see Faults)
	lost          bool // a write was dropped, so the next one that could arrive resets the connection
}

// memConn is one end of a connection.
type memConn struct {
	network       *Network
	local, remote *port
	in, out       *stream
	shared        *connState
	delayed       []byte // delivered after the next write; guarded by network.mu
	// lastArrival is when the previous write arrives. No later write arrives earlier. It is guarded
	// by network.mu.
	lastArrival time.Time
}

var errReset = &net.OpError{Op: "write", Net: "memory", Err: syscall.ECONNRESET}

// writeOutcome describes what the network does to one write: it drops the write silently (lost),
// resets the connection, or delivers packets. A write normally yields one packet, but none or
// several if Raft messages are dropped, duplicated or reordered (see applyMessageFaults).
type writeOutcome struct {
	lost, reset bool
	packets     []packet
}

// Write silently drops b while the link is cut. If a write was dropped in that way, the first write
// after the cut has healed resets the connection.
func (c *memConn) Write(b []byte) (int, error) {
	outcome := c.planWrite(b)
	if outcome.reset {
		c.in.end(errReset)
		c.out.end(errReset)
		return 0, errReset
	}
	if outcome.lost {
		return len(b), nil
	}
	for _, p := range outcome.packets {
		if err := c.out.put(p); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

// planWrite decides whether and when b arrives, from the state of the link and the random faults.
// Writes to a crashed node are lost until it has restarted with a new port; after that they reset
// the connection, as in TCP. Message faults (see Faults.DropsPerThousand) apply only to the
// connections of the transport's "messages" service, and never to their handshake, which starts
// with "ROOKERY".
func (c *memConn) planWrite(b []byte) (outcome writeOutcome) {
	network := c.network
	network.mu.Lock()
	defer network.mu.Unlock()
	if !c.shared.sawHandshake {
		c.shared.sawHandshake, c.shared.isMessageConn = true, bytes.Contains(b, []byte(`"Service":"messages"`))
	}
	switch {
	case c.local.crashed || network.isCut(c.local.address, c.remote.address) || c.remote.crashed && network.ports[c.remote.address] == c.remote:
		c.shared.lost = true
		return writeOutcome{lost: true}
	case c.shared.lost || c.remote.crashed:
		return writeOutcome{reset: true}
	}
	arrival := time.Now()
	if network.rand != nil {
		arrival = arrival.Add(network.faults.DelayMin)
		if span := network.faults.DelayMax - network.faults.DelayMin; span > 0 {
			arrival = arrival.Add(time.Duration(network.rand.Int64N(int64(span))))
		}
		if network.rand.IntN(1_000_000) < network.faults.ResetsPerMillion {
			return writeOutcome{reset: true}
		}
	}
	if arrival.Before(c.lastArrival) {
		arrival = c.lastArrival
	}
	if rate := network.rates[[2]string{c.local.address, c.remote.address}]; rate > 0 {
		arrival = arrival.Add(time.Duration(len(b)) * time.Second / time.Duration(rate))
	}
	c.lastArrival = arrival
	pkt := packet{at: arrival, bytes: bytes.Clone(b)}
	if !c.shared.isMessageConn || network.rand == nil || bytes.HasPrefix(b, []byte("ROOKERY")) {
		return writeOutcome{packets: []packet{pkt}}
	}
	return writeOutcome{packets: c.applyMessageFaults(pkt)}
}

// applyMessageFaults drops, duplicates or reorders a packet of Raft messages, and returns the
// packets to deliver now. Each write contains only whole messages, so the receiver can still parse
// the stream.
func (c *memConn) applyMessageFaults(p packet) (packets []packet) {
	chance, faults := c.network.rand.IntN(1000), c.network.faults
	switch {
	case chance < faults.DropsPerThousand:
	case chance < faults.DropsPerThousand+faults.DuplicatesPerThousand:
		packets = []packet{p, p}
	case chance < faults.DropsPerThousand+faults.DuplicatesPerThousand+faults.ReordersPerThousand && c.delayed == nil:
		c.delayed = p.bytes
		return nil
	default:
		packets = []packet{p}
	}
	if c.delayed != nil {
		packets, c.delayed = append(packets, packet{at: p.at, bytes: c.delayed}), nil
	}
	return packets
}

func (c *memConn) Read(b []byte) (int, error) { return c.in.read(b) }

func (c *memConn) Close() error {
	c.in.end(net.ErrClosed)
	if outcome := c.planWrite(nil); !outcome.lost { // a close can be lost like any other write
		c.out.end(io.EOF)
	}
	return nil
}

func (c *memConn) LocalAddr() net.Addr { return memAddr(c.local.address) }

func (c *memConn) RemoteAddr() net.Addr { return memAddr(c.remote.address) }

func (c *memConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *memConn) SetReadDeadline(t time.Time) error { return c.in.setDeadline(true, t) }

func (c *memConn) SetWriteDeadline(t time.Time) error { return c.out.setDeadline(false, t) }

// packet is the data of one write.
type packet struct {
	at    time.Time // when it arrives
	bytes []byte
}

// streamBytesMax limits the bytes in flight. Beyond it, a writer blocks until the reader catches
// up.
const streamBytesMax = 1 << 20

// stream is one direction of a connection.
type stream struct {
	mu          sync.Mutex // guards the fields below
	changed     *sync.Cond
	packets     []packet
	unreadBytes int
	endErr      error // the error that readers get; see end
	// deadlines of the reader (0) and the writer (1)
	deadlines [2]time.Time
	timers    [2]*time.Timer // wake the reader (0) or the writer (1) for a packet or a deadline
}

func newStream() *stream {
	s := &stream{}
	s.changed = sync.NewCond(&s.mu)
	return s
}

// directionIndex returns the index into stream.deadlines and stream.timers: 0 for the reader, 1 for
// the writer.
func directionIndex(forReader bool) int {
	if forReader {
		return 0
	}
	return 1
}

// wait blocks until the stream changes, or until wakeAt. A zero wakeAt means no timeout. s.mu must
// be held.
func (s *stream) wait(forReader bool, wakeAt time.Time) {
	if i := directionIndex(forReader); !wakeAt.IsZero() {
		remaining := time.Until(wakeAt)
		if s.timers[i] == nil {
			s.timers[i] = time.AfterFunc(remaining, s.changed.Broadcast)
		} else {
			s.timers[i].Reset(remaining)
		}
	}
	s.changed.Wait()
}

func (s *stream) deadlineExceeded(forReader bool) bool {
	deadline := s.deadlines[directionIndex(forReader)]
	return !deadline.IsZero() && !time.Now().Before(deadline)
}

func (s *stream) setDeadline(forReader bool, t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deadlines[directionIndex(forReader)] = t
	if !t.IsZero() && !time.Now().Before(t) {
		s.changed.Broadcast()
	}
	return nil
}

// put queues p for the reader. It blocks while the stream is full, until the writer's deadline, and
// fails once the stream has ended.
func (s *stream) put(p packet) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.unreadBytes > streamBytesMax && s.endErr == nil {
		if s.deadlineExceeded(false) {
			return os.ErrDeadlineExceeded
		}
		s.wait(false, s.deadlines[1])
	}
	if s.endErr != nil {
		return errReset
	}
	s.packets, s.unreadBytes = append(s.packets, p), s.unreadBytes+len(p.bytes)
	s.changed.Broadcast()
	return nil
}

// read blocks until the first packet has arrived, and copies as much of it as fits into b.
func (s *stream) read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		wakeAt := s.deadlines[0]
		switch {
		case s.endErr != nil && (s.endErr != io.EOF || len(s.packets) == 0): //nolint:errorlint // endErr holds io.EOF unwrapped
			return 0, s.endErr
		case s.deadlineExceeded(true):
			return 0, os.ErrDeadlineExceeded
		case len(s.packets) > 0:
			p := &s.packets[0]
			if !time.Now().Before(p.at) {
				n := copy(b, p.bytes)
				s.unreadBytes -= n
				if p.bytes = p.bytes[n:]; len(p.bytes) == 0 {
					s.packets = s.packets[1:]
				}
				s.changed.Broadcast()
				return n, nil
			}
			if wakeAt.IsZero() || p.at.Before(wakeAt) {
				wakeAt = p.at
			}
		}
		s.wait(true, wakeAt)
	}
}

// end makes reads fail with err. Readers get io.EOF after the packets in flight, and any other
// error at once.
func (s *stream) end(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.endErr == nil || s.endErr == io.EOF { //nolint:errorlint // this function sets the error, unwrapped
		s.endErr = err
	}
	s.changed.Broadcast()
}
