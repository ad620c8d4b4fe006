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

// fate is what the two ends of a connection share, guarded by the network.
type fate struct {
	greeted bool // the service is known
	posts   bool // it carries messages that were posted
	lost    bool // something of it
}

// wire is one end of a connection.
type wire struct {
	network    *Network
	own, other *port
	in, out    *stream
	fate       *fate
	swapped    []byte // comes after what is written next; guarded by the network
	written    time.Time
}

var errReset = &net.OpError{Op: "write", Net: "memory", Err: syscall.ECONNRESET}

// verdict is what the weather does to one write.
type verdict struct {
	lost, reset bool
	packets     []packet
}

// Write implements net.Conn. What is written while its way is cut is lost; the first write after that breaks the connection.
func (w *wire) Write(b []byte) (int, error) {
	v := w.judge(b)
	if v.reset {
		w.in.end(errReset)
		w.out.end(errReset)
		return 0, errReset
	}
	if v.lost {
		return len(b), nil
	}
	for _, p := range v.packets {
		if err := w.out.put(p); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

// judge draws what becomes of b.
func (w *wire) judge(b []byte) (v verdict) {
	n := w.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if !w.fate.greeted {
		w.fate.greeted, w.fate.posts = true, bytes.Contains(b, []byte(`"Service":"messages"`))
	}
	switch {
	case w.own.dead || n.isCut(w.own.address, w.other.address) || w.other.dead && n.ports[w.other.address] == w.other:
		w.fate.lost = true
		return verdict{lost: true}
	case w.fate.lost || w.other.dead:
		return verdict{reset: true}
	}
	at := time.Now()
	if n.rand != nil {
		at = at.Add(n.weather.DelayMin)
		if span := n.weather.DelayMax - n.weather.DelayMin; span > 0 {
			at = at.Add(time.Duration(n.rand.Int64N(int64(span))))
		}
		if n.rand.IntN(1_000_000) < n.weather.Breaks {
			return verdict{reset: true}
		}
	}
	if at.Before(w.written) {
		at = w.written
	}
	if rate := n.rates[[2]string{w.own.address, w.other.address}]; rate > 0 {
		at = at.Add(time.Duration(len(b)) * time.Second / time.Duration(rate))
	}
	w.written = at
	whole := packet{at: at, bytes: bytes.Clone(b)}
	if !w.fate.posts || n.rand == nil || bytes.HasPrefix(b, []byte("ROOKERY")) {
		return verdict{packets: []packet{whole}}
	}
	return verdict{packets: w.shuffle(whole)}
}

// shuffle does to posted messages what the weather wants. Each write has whole messages.
func (w *wire) shuffle(p packet) (list []packet) {
	chance, weather := w.network.rand.IntN(1000), w.network.weather
	switch {
	case chance < weather.Lost:
	case chance < weather.Lost+weather.Doubled:
		list = []packet{p, p}
	case chance < weather.Lost+weather.Doubled+weather.Swapped && w.swapped == nil:
		w.swapped = p.bytes
		return nil
	default:
		list = []packet{p}
	}
	if w.swapped != nil {
		list, w.swapped = append(list, packet{at: p.at, bytes: w.swapped}), nil
	}
	return list
}

// Read implements net.Conn.
func (w *wire) Read(b []byte) (int, error) { return w.in.read(b) }

// Close implements net.Conn.
func (w *wire) Close() error {
	w.in.end(net.ErrClosed)
	if v := w.judge(nil); !v.lost { // the end of a connection travels like everything else
		w.out.end(io.EOF)
	}
	return nil
}

// LocalAddr implements net.Conn.
func (w *wire) LocalAddr() net.Addr { return place(w.own.address) }

// RemoteAddr implements net.Conn.
func (w *wire) RemoteAddr() net.Addr { return place(w.other.address) }

// SetDeadline implements net.Conn.
func (w *wire) SetDeadline(t time.Time) error {
	return errors.Join(w.SetReadDeadline(t), w.SetWriteDeadline(t))
}

// SetReadDeadline implements net.Conn.
func (w *wire) SetReadDeadline(t time.Time) error { return w.in.setDeadline(true, t) }

// SetWriteDeadline implements net.Conn.
func (w *wire) SetWriteDeadline(t time.Time) error { return w.out.setDeadline(false, t) }

// packet is what one write has sent.
type packet struct {
	at    time.Time // when it arrives
	bytes []byte
}

// streamBytesMax is what may be on its way: who writes more waits until it is read.
const streamBytesMax = 1 << 20

// stream is one direction of a connection.
type stream struct {
	mu        sync.Mutex // guards what follows
	changed   *sync.Cond
	packets   []packet
	bytes     int
	ended     error // what a reader gets after the packets
	deadlines [2]time.Time
	alarms    [2]*time.Timer // wake who waits: for a packet, or for a deadline
}

func newStream() *stream {
	s := &stream{}
	s.changed = sync.NewCond(&s.mu)
	return s
}

func index(reads bool) int {
	if reads {
		return 0
	}
	return 1
}

// wait waits for a change, until at most. mu is held.
func (s *stream) wait(reads bool, until time.Time) {
	if i := index(reads); !until.IsZero() {
		left := time.Until(until)
		if s.alarms[i] == nil {
			s.alarms[i] = time.AfterFunc(left, s.changed.Broadcast)
		} else {
			s.alarms[i].Reset(left)
		}
	}
	s.changed.Wait()
}

func (s *stream) isLate(reads bool) bool {
	deadline := s.deadlines[index(reads)]
	return !deadline.IsZero() && !time.Now().Before(deadline)
}

func (s *stream) setDeadline(reads bool, t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deadlines[index(reads)] = t
	if !t.IsZero() && !time.Now().Before(t) {
		s.changed.Broadcast()
	}
	return nil
}

func (s *stream) put(p packet) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.bytes > streamBytesMax && s.ended == nil {
		if s.isLate(false) {
			return os.ErrDeadlineExceeded
		}
		s.wait(false, s.deadlines[1])
	}
	if s.ended != nil {
		return errReset
	}
	s.packets, s.bytes = append(s.packets, p), s.bytes+len(p.bytes)
	s.changed.Broadcast()
	return nil
}

func (s *stream) read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		until := s.deadlines[0]
		switch {
		case s.ended != nil && (s.ended != io.EOF || len(s.packets) == 0): //nolint:errorlint // set here
			return 0, s.ended
		case s.isLate(true):
			return 0, os.ErrDeadlineExceeded
		case len(s.packets) > 0:
			p := &s.packets[0]
			if !time.Now().Before(p.at) {
				n := copy(b, p.bytes)
				s.bytes -= n
				if p.bytes = p.bytes[n:]; len(p.bytes) == 0 {
					s.packets = s.packets[1:]
				}
				s.changed.Broadcast()
				return n, nil
			}
			if until.IsZero() || p.at.Before(until) {
				until = p.at
			}
		}
		s.wait(true, until)
	}
}

// end gives readers err once they have what came before, if it is io.EOF; else at once.
func (s *stream) end(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended == nil || s.ended == io.EOF { //nolint:errorlint // set here
		s.ended = err
	}
	s.changed.Broadcast()
}
