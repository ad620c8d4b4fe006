package bundle

import (
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// Who follows the change feed is registered in a tree, from a name to a record. The page docs/format/document.md says the same.
//
//	off  bytes  what
//	  0      1  version, 1
//	  1      8  etag up to which the consumer has taken in everything
const (
	consumersTree   = "consumers"
	consumerVersion = 1
	consumerBytes   = 9
)

// Consumer is somebody who follows the change feed, and needs what tells of deletes until it has read that far.
type Consumer struct {
	Name     string
	Position int64 // etag up to which it has taken in everything
}

// Consumers yields the registered consumers by name. The sequence ends at its first error.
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

// Follow registers a consumer, unless it is, and returns its position: 0 for a new one, which has to read all there is. fault.Invalid.
func (s *Store) Follow(tx *storage.WriteTx, name string) (position int64, err error) {
	if name == "" || len(name) > ConsumerNameBytesMax {
		return 0, fault.Errorf(fault.Invalid,
			"the name of a consumer of the change feed needs 1 to %d bytes, this one has %d",
			ConsumerNameBytesMax, len(name))
	}
	position, known, err := consumer(tx, name)
	if err != nil || known {
		return position, err
	}
	return 0, putConsumer(tx, name, 0)
}

// TakeIn notes that a consumer has taken in everything up to an etag, or up to the last one that was given, and returns its position, which never goes back. *MissingConsumerError.
func (s *Store) TakeIn(tx *storage.WriteTx, name string, upto int64) (position int64, err error) {
	position, known, err := consumer(tx, name)
	if err != nil {
		return 0, err
	}
	if !known {
		return 0, &MissingConsumerError{Name: name}
	}
	last, err := s.LastEtag(tx)
	if upto = min(upto, last); err != nil || upto <= position {
		return position, err
	}
	return upto, putConsumer(tx, name, upto)
}

// Unfollow removes a consumer, for which nothing is kept from then on. That there is none is no error.
func (s *Store) Unfollow(tx *storage.WriteTx, name string) error {
	if _, known, err := consumer(tx, name); !known {
		return err
	}
	tree, err := tx.WriteTree(consumersTree)
	if err == nil {
		_, err = tree.Delete([]byte(name))
	}
	return err
}

func consumer(tx storage.Tx, name string) (position int64, known bool, err error) {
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
			"consumer %q of the change feed: its record is of an unknown version or length", string(key))
	}
	return Consumer{Name: string(key), Position: int64(binary.BigEndian.Uint64(value[1:]))}, nil
}

// checkConsumers wants no consumer to have taken in what was never written.
func (s *Store) checkConsumers(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		last, err := s.LastEtag(tx)
		if err != nil {
			return // the check of the documents has reported it
		}
		for c, err := range s.Consumers(tx) {
			if err == nil && (c.Position < 0 || c.Position > last) {
				err = fault.Errorf(fault.Corrupt,
					"consumer %q of the change feed: it is at etag %d, the last one given is %d", c.Name, c.Position, last)
			}
			if err != nil && !yield(err) {
				return
			}
		}
	}
}
