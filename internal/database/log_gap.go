package database

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// A LogGap describes the last commits of a strict replica that are not restore points; see ADR 0180.
// Each commit after them holds a prefix of the log, and was made at about the time of that prefix.
type LogGap struct {
	// IsOpen is set while replication delivers writes that the log could not, which it does in any order.
	IsOpen bool
	// ClosedTx is the commit with which the replica last became a prefix of the log again.
	ClosedTx storage.TxID
	// LateTx is the last commit that has applied a write set long after the log accepted it.
	LateTx storage.TxID
}

// logGapTree holds one logGapRecord, under its own name as the key.
const logGapTree = "log.gap"

// A logGapRecord is stored as four big-endian numbers of 8 bytes, followed by logID. The fourth is the
// transaction that has saved it.
type logGapRecord struct {
	position         int64 // the position in the log at which the gap closes, or 0
	closedTx, lateTx storage.TxID
	logID            string
}

func loadLogGap(tx storage.Tx) (r logGapRecord, err error) {
	tree, ok := tx.Tree(logGapTree)
	if !ok {
		return r, nil
	}
	value, _, err := tree.Get([]byte(logGapTree))
	if err != nil {
		return r, err
	}
	if len(value) < 32 {
		return r, fault.Errorf(fault.Corrupt, "the record in %s is truncated", logGapTree)
	}
	r.position = int64(binary.BigEndian.Uint64(value))
	r.closedTx = storage.TxID(binary.BigEndian.Uint64(value[8:]))
	r.lateTx = storage.TxID(binary.BigEndian.Uint64(value[16:]))
	r.logID = string(value[32:])
	return r, nil
}

func (r *logGapRecord) save(tx *storage.WriteTx) error {
	tree, err := tx.WriteTree(logGapTree)
	if err != nil {
		return err
	}
	value := binary.BigEndian.AppendUint64(nil, uint64(r.position))
	for _, id := range [...]storage.TxID{r.closedTx, r.lateTx, tx.ID()} {
		value = binary.BigEndian.AppendUint64(value, uint64(id))
	}
	return tree.Put([]byte(logGapTree), append(value, r.logID...))
}

// logGapPart copies the record without its transaction IDs, because a copy numbers its commits from the start.
// An open gap stays open.
type logGapPart struct{ storage.Part }

func (logGapPart) Copy(b *storage.Batch) (done bool, err error) {
	r, err := loadLogGap(b.From)
	if err != nil {
		return false, err
	}
	r.closedTx, r.lateTx = 0, 0
	b.Count()
	return true, r.save(b.To)
}

// LogGap returns the replica's last gap. It is zero unless the database is strict.
func (db *DB) LogGap() (gap LogGap, err error) {
	if !db.IsStrict() {
		return gap, nil
	}
	logID := (*db.sequencer.Load()).LogID()
	err = db.View(func(tx *storage.ReadTx) error {
		r, err := loadLogGap(tx)
		if err != nil {
			return err
		}
		position, err := db.store.LastClusterTx(tx, logID)
		gap = LogGap{IsOpen: r.logID == logID && position < r.position, ClosedTx: r.closedTx, LateTx: r.lateTx}
		return err
	})
	return gap, err
}

// OpenLogGap records that the replica may not be a prefix of the log until it has reached Position. With
// the zero value, it only causes a commit.
type OpenLogGap struct {
	LogID    string
	Position int64
}

// Run implements Command.
func (c *OpenLogGap) Run(tx *storage.WriteTx, store *bundle.Store) error {
	r, err := loadLogGap(tx)
	if err != nil {
		return err
	}
	if c.LogID != "" {
		position, err := store.LastClusterTx(tx, c.LogID)
		isRecorded := c.LogID == r.logID && c.Position <= r.position
		if err != nil || isRecorded || position >= c.Position {
			return err
		}
		r.logID, r.position = c.LogID, c.Position
	}
	return r.save(tx)
}

// SizeBytes implements Command.
func (*OpenLogGap) SizeBytes() int { return 0 }

// Traits implements Command.
func (*OpenLogGap) Traits() Traits { return Local | Housekeeping | SkipsWriteGuard }

// closeLogGap closes an open gap if the replica has reached its position.
func closeLogGap(tx *storage.WriteTx, store *bundle.Store) error {
	r, err := loadLogGap(tx)
	if err != nil || r.position == 0 {
		return err
	}
	if position, err := store.LastClusterTx(tx, r.logID); err != nil || position < r.position {
		return err
	}
	r.position, r.closedTx = 0, tx.ID()
	return r.save(tx)
}

// markLate makes tx the LateTx of the gap.
func markLate(tx *storage.WriteTx) error {
	r, err := loadLogGap(tx)
	if err != nil || r.lateTx == tx.ID() {
		return err
	}
	r.lateTx = tx.ID()
	return r.save(tx)
}
