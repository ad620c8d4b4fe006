package main

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
)

// appender makes request bodies durable by group commit: concurrent appends share one write to a
// file whose blocks are already allocated and written. It builds no index and cannot read anything
// back, so it is a lower bound on the cost of a durable PUT.
type appender struct {
	journal *os.File
	writeMu sync.Mutex // held by the goroutine that writes a group; guards offset
	// position in the file of the next write
	offset int64

	mu   sync.Mutex   // guards the fields below
	next *appendGroup // collects appends while the previous group is being written
	// spare is the buffer for the group after next. Two buffers alternate, so spare belongs to the
	// previous group until that group's write has finished.
	spare []byte
}

// appendGroup holds the appends that share one write.
type appendGroup struct {
	hasLeader bool          // set by the first caller to join the group, which will write it
	buffer    []byte        // aligned for direct I/O
	done      chan struct{} // closed when the group is durable or err is set
	err       error
}

func newAppender(dir string) (*appender, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	name := filepath.Join(dir, "journal")
	if err := writeZeros(name); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(name, os.O_WRONLY|syscall.O_DIRECT|syscall.O_DSYNC, 0)
	if err != nil {
		return nil, err
	}
	return &appender{journal: f, next: newAppendGroup(alignedBuffer(writeBufferBytes)), spare: alignedBuffer(writeBufferBytes)}, nil
}

func newAppendGroup(buffer []byte) *appendGroup {
	return &appendGroup{buffer: buffer[:0], done: make(chan struct{})}
}

// append returns once data is durable. The first caller to join a group is its leader: it writes
// the group as soon as the previous group has been written, while the other callers wait. append
// returns an error if data does not fit into what is left of the group's buffer.
func (a *appender) append(data []byte) error {
	a.mu.Lock()
	g := a.next
	if len(g.buffer)+len(data) > writeBufferBytes {
		a.mu.Unlock()
		return fmt.Errorf("more than %d bytes at once", writeBufferBytes)
	}
	isFollower := g.hasLeader
	g.hasLeader, g.buffer = true, append(g.buffer, data...)
	a.mu.Unlock()
	if isFollower {
		<-g.done
		return g.err
	}

	a.writeMu.Lock()
	a.mu.Lock()
	a.next, a.spare = newAppendGroup(a.spare), g.buffer
	a.mu.Unlock()
	g.err = a.write(g.buffer)
	a.writeMu.Unlock()
	close(g.done)
	return g.err
}

// write writes record, padded to whole blocks. It wraps around at the end of the file.
func (a *appender) write(record []byte) error {
	size := (len(record) + directIOBlockBytes - 1) / directIOBlockBytes * directIOBlockBytes
	if a.offset+int64(size) > journalFileBytes {
		a.offset = 0
	}
	_, err := a.journal.WriteAt(record[:size], a.offset)
	a.offset += int64(size)
	return err
}
