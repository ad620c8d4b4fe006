package blob

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage"
)

// Hold protects the complete upload n from Clean, also across restarts, until Finish or Abandon ends it.
// FindHeld finds it by the given key. It returns an *UploadError if n is not an active upload.
func (s *Store) Hold(tx *storage.WriteTx, n Number, key string) error {
	if err := s.checkUpload(tx, n); err != nil {
		return err
	}
	tree, err := tx.WriteTree(unreferencedTree)
	if err != nil {
		return err
	}
	return tree.Put(n.key(), append([]byte{streamHeld}, key...))
}

// FindHeld returns the upload that is held under key, or 0.
func (s *Store) FindHeld(tx storage.Tx, key string) (Number, error) {
	for stream, err := range s.UnreferencedStreams(tx) {
		if err != nil || key != "" && stream.HoldKey == key {
			return stream.Number, err
		}
	}
	return 0, nil
}

// AbandonHeld marks the upload that is held under key as garbage, if there is one.
func (s *Store) AbandonHeld(tx *storage.WriteTx, key string) error {
	n, err := s.FindHeld(tx, key)
	if err != nil || n == 0 {
		return err
	}
	return s.Abandon(tx, n)
}

func isHeld(state []byte) bool { return len(state) > 1 && state[0] == streamHeld }

func isUpload(state []byte) bool { return isHeld(state) || bytes.Equal(state, []byte{streamUpload}) }
