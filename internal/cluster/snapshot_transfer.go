package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// snapshotSender sends a snapshot to a follower: first the value store in chunks, then the Raft
// message that contains the State.
type snapshotSender struct {
	c   *Cluster
	ctx context.Context //nolint:containedctx // the context of the Raft loop
}

// SendSnapshot starts the transfer in a new goroutine. It runs on the Raft loop, so the snapshot of
// the value store that it opens matches the State in message.
func (s *snapshotSender) SendSnapshot(to uint64, message []byte) {
	c := s.c
	valueSnapshot, err := c.machine.valueStore.Snapshot()
	c.wg.Go(func() {
		if err == nil {
			err = c.sendSnapshot(s.ctx, to, valueSnapshot, message)
		}
		if err != nil && s.ctx.Err() == nil {
			c.options.Logger.Warn("failed to send a Raft snapshot", "raft_id", to, "err", err)
		}
		// runOnLoop fails only on shutdown, when the report is not needed.
		_ = c.runOnLoop(s.ctx, func() { c.log.ReportSnapshot(to, err == nil) })
	})
}

// sendSnapshot sends the chunks of valueSnapshot, followed by the Raft message, to the node with
// the given Raft ID, and waits for that node's response. It closes valueSnapshot.
func (c *Cluster) sendSnapshot(ctx context.Context, raftID uint64, valueSnapshot *values.Snapshot, message []byte) error {
	defer valueSnapshot.Close()
	conn, err := c.endpoint.Dial(ctx, raftID, snapshotService)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	for chunk, err := range valueSnapshot.Chunks() {
		if err != nil {
			return err
		}
		if err := conn.Send(chunkKind, chunk); err != nil {
			return err
		}
	}
	if err := conn.Send(endKind, message); err != nil {
		return err
	}
	kind, text, err := conn.Receive()
	if err == nil && kind != responseKind {
		err = fmt.Errorf("the peer refused the snapshot: %s", text)
	}
	return err
}

// receiveSnapshot serves snapshotService. If transfers overlap, the newest one wins: a leader that
// starts another transfer has abandoned the previous one.
func (c *Cluster) receiveSnapshot(ctx context.Context, conn *transport.Conn) {
	if err := c.readSnapshot(ctx, conn); err != nil {
		c.options.Logger.Warn("failed to receive a Raft snapshot", "from", conn.Peer.Tag, "err", err)
		_ = conn.Send(errorKind, []byte(err.Error())) // best effort: the sender may have disconnected
		return
	}
	if err := conn.Send(responseKind, nil); err == nil {
		_, _, _ = conn.Receive() // wait until the sender has read the response and closed
	}
}

// readSnapshot stages the chunks from conn, which means that the value store saves them without
// using them yet. It then passes the final Raft message to the log, which installs the snapshot. It
// fails if a newer transfer has started.
func (c *Cluster) readSnapshot(ctx context.Context, conn *transport.Conn) error {
	var transferID int64
	err := c.runOnLoopErr(ctx, func() error {
		c.snapshotTransferID++
		transferID = c.snapshotTransferID
		return c.machine.valueStore.DropStaged()
	})
	for err == nil {
		kind, body, recvErr := conn.Receive()
		if recvErr != nil {
			return recvErr
		}
		err = c.runOnLoopErr(ctx, func() error {
			switch {
			case c.snapshotTransferID != transferID:
				return errors.New("another transfer has started")
			case kind == chunkKind:
				return c.machine.valueStore.StageChunk(body)
			case kind == endKind:
				return c.log.InstallSnapshot(body)
			}
			return fmt.Errorf("message of kind %d", kind)
		})
		if kind == endKind {
			return err
		}
	}
	return err
}

// runOnLoopErr is runOnLoop for a function that returns an error.
func (c *Cluster) runOnLoopErr(ctx context.Context, f func() error) error {
	result := make(chan error, 1)
	if err := c.runOnLoop(ctx, func() { result <- f() }); err != nil {
		return err
	}
	return <-result
}
