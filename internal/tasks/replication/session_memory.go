package replication

import (
	"context"
	"io"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
)

// sessionMemory is the memory of one direction of a session. It belongs to one goroutine.
//
// Work memory is held while a batch is read or stored, but not while it crosses the network: a large
// message is sent from a spool, and received into one. So a node that waits for memory keeps none
// from being released on the other node.
type sessionMemory struct {
	workAccount, transferAccount *memory.Account
	work                         backpressure.Peak
}

func (s *Set) newSessionMemory(name string) *sessionMemory {
	db := s.opts.DB
	m := &sessionMemory{
		workAccount:     db.Memory().Open(memory.Holder{Kind: memory.Replication, Database: db.Name(), Name: name}),
		transferAccount: db.Memory().Open(memory.Holder{Kind: memory.Transfer, Database: db.Name(), Name: name}),
	}
	m.work = backpressure.NewPeak(m.workAccount)
	return m
}

func (m *sessionMemory) close() {
	m.workAccount.Close()
	m.transferAccount.Close()
}

// newSpool is safe for concurrent use.
func (m *sessionMemory) newSpool() *backpressure.Spool {
	return backpressure.NewSpool(m.transferAccount)
}

// reserveBody reserves the memory for sending a document, or returns backpressure.ErrNoRoom.
func (m *sessionMemory) reserveBody(n int64) error { return m.work.TryRaise(sendCopies * n) }

// send sends an encoded batch, and releases the work memory. For a large batch it first calls
// awaitReceiver, which may be nil.
func (m *sessionMemory) send(conn *transport.Conn, message []byte, awaitReceiver func() error) error {
	if len(message) < spooledBytesMin {
		m.work.Release()
		n := int64(len(message))
		m.transferAccount.ForceGrow(n)
		defer m.transferAccount.Shrink(n)
		return conn.Send(batchKind, message)
	}
	spool := m.newSpool()
	defer spool.Reset()
	spool.Adopt(message)
	m.work.Release()
	if awaitReceiver != nil {
		if err := awaitReceiver(); err != nil {
			return err
		}
	}
	return conn.SendFrom(batchKind, spool.Reader(), int(spool.Size()))
}

// load reserves the memory for storing a message of Conn.ReceiveTo, and returns the whole message. The
// caller releases m.work.
func (m *sessionMemory) load(ctx context.Context, head *backpressure.Spool, tail []byte) ([]byte, error) {
	defer head.Reset()
	n := head.Size() + int64(len(tail))
	if err := m.work.Raise(ctx, n+database.CommitBytes(n)); err != nil {
		return nil, err
	}
	return joinMessage(head, tail)
}

// joinMessage returns the whole message of Conn.ReceiveTo.
func joinMessage(head *backpressure.Spool, tail []byte) ([]byte, error) {
	if head.Size() == 0 {
		return tail, nil
	}
	message := make([]byte, head.Size(), head.Size()+int64(len(tail)))
	_, err := io.ReadFull(head.Reader(), message)
	return append(message, tail...), err
}
