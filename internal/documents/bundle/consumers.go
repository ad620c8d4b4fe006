package bundle

import (
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// Consumers of the change feed are registered in a tree that maps a name to this record, also
// described in docs/internals/format/document.md:
//
//	off  bytes  content
//	  0      1  version, 1
//	  1      8  etag up to which the consumer has processed all changes
const (
	consumersTree   = "consumers"
	consumerVersion = 1
	consumerBytes   = 9
)

// Consumer is a registered reader of the change feed. Deletion markers (tombstones, deleted ranges
// of time series and records of removed revisions) are kept until it has read past them.
type Consumer struct {
	Name     string
	Position int64 // the etag up to which it has processed all changes
}

// Consumers yields the registered consumers, sorted by name. The sequence ends at the first error.
func (s *Store) Consumers(tx storage.Tx) iter.Seq2[Consumer, error] {
	return func(yield func(Consumer, error) bool) {
		tree, ok := tx.Tree(consumersTree)
		if !ok {
			return
		}
		c := tree.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			consumer, err := decodeConsumer(c.Key(), c.Value())
			if !yield(consumer, err) || err != nil {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(Consumer{}, err)
		}
	}
}

// ConsumerPosition returns the position of a consumer, or 0 if it is not registered.
func ConsumerPosition(tx storage.Tx, name string) (int64, error) {
	position, _, err := loadConsumer(tx, name)
	return position, err
}

// RegisterConsumer registers a consumer if it is not registered yet, and returns its position. A
// new consumer has position 0, so it must read the entire feed. An empty or overlong name is an
// error of kind fault.Invalid.
func (s *Store) RegisterConsumer(tx *storage.WriteTx, name string) (position int64, err error) {
	if name == "" || len(name) > ConsumerNameBytesMax {
		return 0, fault.Errorf(fault.Invalid,
			"a change feed consumer name must be 1 to %d bytes long, not %d",
			ConsumerNameBytesMax, len(name))
	}
	position, exists, err := loadConsumer(tx, name)
	if err != nil || exists {
		return position, err
	}
	return 0, putConsumer(tx, name, 0)
}

// AdvanceConsumer records that a consumer has processed all changes up to the given etag, capped at
// the store's last etag. It returns the consumer's position, which never decreases. An unregistered
// name is a *MissingConsumerError.
func (s *Store) AdvanceConsumer(tx *storage.WriteTx, name string, etag int64) (position int64, err error) {
	position, exists, err := loadConsumer(tx, name)
	if err != nil {
		return 0, err
	}
	if !exists {
		return 0, &MissingConsumerError{Name: name}
	}
	last, err := s.LastEtag(tx)
	if etag = min(etag, last); err != nil || etag <= position {
		return position, err
	}
	return etag, putConsumer(tx, name, etag)
}

// UnregisterConsumer removes a consumer, so that deletion markers are no longer kept for it. It
// succeeds even if the consumer does not exist.
func (s *Store) UnregisterConsumer(tx *storage.WriteTx, name string) error {
	if _, exists, err := loadConsumer(tx, name); !exists {
		return err
	}
	tree, err := tx.WriteTree(consumersTree)
	if err == nil {
		_, err = tree.Delete([]byte(name))
	}
	return err
}

func loadConsumer(tx storage.Tx, name string) (position int64, exists bool, err error) {
	tree, ok := tx.Tree(consumersTree)
	if !ok {
		return 0, false, nil
	}
	value, ok, err := tree.Get([]byte(name))
	if err != nil || !ok {
		return 0, false, err
	}
	c, err := decodeConsumer([]byte(name), value)
	return c.Position, err == nil, err
}

func putConsumer(tx *storage.WriteTx, name string, position int64) error {
	tree, err := tx.WriteTree(consumersTree)
	if err != nil {
		return err
	}
	return tree.Put([]byte(name), binary.BigEndian.AppendUint64([]byte{consumerVersion}, uint64(position)))
}

func decodeConsumer(key, value []byte) (Consumer, error) {
	if len(value) != consumerBytes || value[0] != consumerVersion {
		return Consumer{}, fault.Errorf(fault.Corrupt,
			"change feed consumer %q: its record has an unknown version or length", string(key))
	}
	return Consumer{Name: string(key), Position: int64(binary.BigEndian.Uint64(value[1:]))}, nil
}

// checkConsumers reports consumers whose position is negative or beyond the last etag.
func (s *Store) checkConsumers(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		last, err := s.LastEtag(tx)
		if err != nil {
			return // docstore.Store.Check has reported the error
		}
		for c, err := range s.Consumers(tx) {
			if err == nil && (c.Position < 0 || c.Position > last) {
				err = fault.Errorf(fault.Corrupt,
					"change feed consumer %q: it is at etag %d, but the last assigned etag is %d", c.Name, c.Position, last)
			}
			if err != nil && !yield(err) {
				return
			}
		}
	}
}
