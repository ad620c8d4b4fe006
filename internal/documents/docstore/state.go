package docstore

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage"
)

// state is the store's own persistent state.
type state struct {
	etag   int64  // the last etag assigned
	vector []byte // the database's change vector: the writes made in this store's files; points into a page
}

// isNew reports whether the store has never been written.
func (st *state) isNew() bool { return len(st.vector) == 0 }

// readState reads the state that tx sees. For a new store it returns the zero state.
func readState(tx storage.Tx) (state, error) {
	tree, ok := tx.Tree(storeTree)
	if !ok {
		return state{}, nil
	}
	value, ok, err := tree.Get(stateKeyBytes[:])
	if err != nil || !ok {
		return state{}, err
	}
	if len(value) < offVector || value[0] != stateVersion {
		return state{}, &CorruptDocumentError{Where: storeTree, Key: stateKey, Reason: "unknown version or too short"}
	}
	return state{etag: int64(binary.BigEndian.Uint64(value[offLastEtag:])), vector: value[offVector:]}, nil
}

// writeState stores st, with the database's change vector advanced to st.etag. It builds the record
// in buf, and returns buf for reuse.
func (s *Store) writeState(tx *storage.WriteTx, buf []byte, st state) ([]byte, error) {
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return buf, err
	}
	buf = append(buf, stateVersion)
	buf = binary.BigEndian.AppendUint64(buf, uint64(st.etag))
	if buf, err = s.appendVector(buf, st.vector, st.etag); err != nil {
		return buf, err
	}
	s.epochs.publish()
	return buf, tree.Put(stateKeyBytes[:], buf)
}

// LastEtag returns the etag of the last write, including deletes, or 0 if there was none.
func (s *Store) LastEtag(tx storage.Tx) (int64, error) {
	st, err := readState(tx)
	return st.etag, err
}
