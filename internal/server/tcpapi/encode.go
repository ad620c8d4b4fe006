package tcpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

var errStalled = errors.New("the worker has stopped reading")

// bufferPool holds the write buffers, so that an idle worker does not need one.
var bufferPool = sync.Pool{New: func() any { return new(make([]byte, 0, writeChunkBytes)) }}

// encoder writes the server's messages. It is safe for concurrent use.
//
// Nothing separates two messages. The official Python client trims line endings only at the edges
// of what one read returns, and waits forever if white space remains between two messages.
type encoder struct {
	conn         net.Conn
	writeTimeout time.Duration // timeout of one write

	mu ctxsync.Mutex // held while a message or batch is written; guards the fields below
	// buf holds the unwritten bytes of a batch. It is nil except during sendBatch.
	buf []byte
	err error // first write error; nothing is written after it, because a message may be truncated
	// sentAt is when the last message or batch was written. Heartbeats do not count.
	sentAt time.Time
}

// send writes one message.
func (e *encoder) send(message any) error { return e.sendIfIdle(nil, message) }

// sendIfIdle is like send, but writes nothing while the unacknowledged flag shows that a batch
// awaits its acknowledgment. The client would attribute any confirmation to that batch. sendIfIdle
// rules this out by checking the flag under the same lock under which sendBatch sets it. If the
// pointer is nil, it always sends.
func (e *encoder) sendIfIdle(unacknowledged *atomic.Bool, message any) error {
	text, err := json.Marshal(message)
	if err != nil {
		panic("BUG: cannot encode message as JSON: " + err.Error())
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if unacknowledged == nil || !unacknowledged.Load() {
		e.write(text)
		e.sentAt = time.Now()
	}
	return e.err
}

// hasFailed reports whether a write has failed, so that nothing more can be sent.
func (e *encoder) hasFailed() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err != nil
}

// heartbeat writes a line ending, unless another write is in progress or a message was sent within
// the last heartbeatInterval. The client may not have read that message yet, and could then receive
// the message, the line ending and the next message in one read.
func (e *encoder) heartbeat() error {
	if !e.mu.TryLock() {
		return nil
	}
	defer e.mu.Unlock()
	if time.Since(e.sentAt) >= heartbeatInterval {
		e.write([]byte("\r\n"))
	}
	return e.err
}

// sendBatch sets the unacknowledged flag, and then writes the messages of b that the protocol
// version supports.
func (e *encoder) sendBatch(b *subscription.Batch, version int, unacknowledged *atomic.Bool) error {
	defer b.ReleaseData()
	buf := bufferPool.Get().(*[]byte)
	defer bufferPool.Put(buf)
	e.mu.Lock()
	defer e.mu.Unlock()
	unacknowledged.Store(true)
	e.buf = *buf
	for i := range b.Items {
		e.add(`{"Type":"Data","Data":`, b.Items[i].Data)
		if exception := b.Items[i].Exception; exception != "" {
			e.add(`,"Exception":`, jsondoc.AppendString(nil, exception))
		}
		e.add("}", nil)
	}
	if version >= versionIncludes && hasProperties(b.Includes) {
		e.add(`{"Type":"Includes","Includes":`, b.Includes)
		e.add("}", nil)
	}
	if version >= versionCounters && hasProperties(b.CounterIncludes) {
		e.add(`{"Type":"CounterIncludes","CounterIncludes":`, b.CounterIncludes)
		if len(b.IncludedCounterNames) > 0 {
			e.add(`,"IncludedCounterNames":`, b.IncludedCounterNames)
		}
		e.add("}", nil)
	}
	if version >= versionTimeSeries && hasProperties(b.TimeSeriesIncludes) {
		e.add(`{"Type":"TimeSeriesIncludes","TimeSeriesIncludes":`, b.TimeSeriesIncludes)
		e.add("}", nil)
	}
	e.add(`{"Type":"EndOfBatch"}`, nil)
	e.write(e.buf)
	e.buf = nil
	e.sentAt = time.Now()
	return e.err
}

// hasProperties reports whether a JSON object is not empty. A message with empty includes is not
// sent, because the application would count it among the includes of the batch.
func hasProperties(object []byte) bool { return len(object) > len("{}") }

// add appends text and value to the buffer, and flushes the buffer whenever it is full.
func (e *encoder) add(text string, value []byte) {
	if len(e.buf)+len(text) > cap(e.buf) {
		e.flush()
	}
	e.buf = append(e.buf, text...)
	for len(value) > 0 && e.err == nil {
		n := min(len(value), cap(e.buf)-len(e.buf))
		if e.buf, value = append(e.buf, value[:n]...), value[n:]; len(value) > 0 {
			e.flush()
		}
	}
}

func (e *encoder) flush() {
	e.write(e.buf)
	e.buf = e.buf[:0]
}

func (e *encoder) write(b []byte) {
	if e.err != nil {
		return
	}
	_ = e.conn.SetWriteDeadline(time.Now().Add(e.writeTimeout)) // the write reports a broken connection
	switch _, err := e.conn.Write(b); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		e.err = fmt.Errorf("%w for %v (Http.StalledClientTimeoutInSec)", errStalled, e.writeTimeout)
	case err != nil:
		e.err = fmt.Errorf("%w: %w", errDisconnected, err)
	}
}
