package docstore

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// An Epoch is a run of writes under one ID in change vectors. A replica starts a new epoch when its
// files may be older than what other replicas have received from it; see docs/internals/adr/0106.
//
// Epochs need no record of their own: the change vector of the database lists each one with its
// last etag.
type Epoch struct {
	ID    string // the replica's ID, or a result of changevector.NewEpochID
	After int64  // every etag of the epoch is greater than After
}

// epochs tracks the epoch of an open store.
type epochs struct {
	next        atomic.Pointer[Epoch] // the epoch of the next write
	current     atomic.Pointer[Epoch] // the epoch of the last write
	applyPolicy func()                // runs the function of SetEpochPolicy once; nil if there is none
}

func (e *epochs) resume(id string) {
	epoch := &Epoch{ID: id}
	e.next.Store(epoch)
	e.current.Store(epoch)
}

func (e *epochs) forWrite() *Epoch {
	if e.applyPolicy != nil {
		e.applyPolicy()
	}
	return e.next.Load()
}

// publish makes the epoch of a write visible to LastWriter. It runs before the write commits.
func (e *epochs) publish() {
	if next := e.next.Load(); next != e.current.Load() {
		e.current.Store(next)
	}
}

// ResumeEpoch makes the store continue the last epoch in its files. The caller calls it before any
// other use of the store.
func (s *Store) ResumeEpoch(tx storage.Tx) error {
	st, err := readState(tx)
	if err != nil {
		return err
	}
	written, err := changevector.Parse(string(st.vector))
	if err != nil {
		return err
	}
	s.epochs.resume(written.Latest(s.tag, s.databaseID).DatabaseID)
	return nil
}

// SetEpochPolicy sets a function that the store calls once, just before its first write. If the
// function returns true, the store starts the returned epoch. The caller sets the policy before
// documents can be written.
func (s *Store) SetEpochPolicy(policy func() (Epoch, bool)) {
	s.epochs.applyPolicy = sync.OnceFunc(func() {
		if epoch, ok := policy(); ok {
			s.epochs.next.Store(&epoch)
		}
	})
}

// StartEpoch makes the next write begin the given epoch. Only the writer may call it.
func (s *Store) StartEpoch(epoch Epoch) {
	s.epochs.forWrite() // The policy must not replace the epoch later.
	s.epochs.next.Store(&epoch)
}

// HasPendingEpoch reports whether an epoch was started that no write has used yet.
func (s *Store) HasPendingEpoch() bool { return s.epochs.next.Load() != s.epochs.current.Load() }

// LastWriter returns the node tag and the ID under which this replica has last written. The ID
// changes when an epoch begins, so a caller that combines it with an etag must read the etag first.
// Otherwise it could pair the old ID with an etag of the new epoch.
func (s *Store) LastWriter() (tag, id string) { return s.tag, s.epochs.current.Load().ID }

// WriterID returns the next write's ID in change vectors. It is for callers that are about to
// write.
func (s *Store) WriterID() string { return s.epochs.forWrite().ID }

// NextEtag returns the etag that the next write in tx gets.
func (s *Store) NextEtag(tx storage.Tx) (int64, error) {
	st, err := s.stateForWrite(tx)
	return st.etag + 1, err
}

// stateForWrite reads the state, with its etag raised to at least Epoch.After of the next write.
func (s *Store) stateForWrite(tx storage.Tx) (state, error) {
	st, err := readState(tx)
	st.etag = max(st.etag, s.epochs.forWrite().After)
	return st, err
}

// WrittenVector returns the last etag of each of this replica's epochs, as this store records it.
func (s *Store) WrittenVector(tx storage.Tx) (changevector.Vector, error) {
	st, err := readState(tx)
	if err != nil || st.etag == 0 {
		return nil, err
	}
	_, id := s.LastWriter()
	last := changevector.Vector{{Tag: s.tag, Etag: st.etag, DatabaseID: id}}
	if s.isOwnVector(st.vector, id) {
		return last, nil
	}
	written, err := changevector.Parse(string(st.vector))
	if err != nil {
		return nil, err
	}
	return changevector.Merge(written.ReplicaEntries(s.tag, id), last), nil
}

// withoutOwnWrites returns v, another replica's known vector, without the entry of this replica's
// current epoch. It keeps the entry if its etag is above this store's last etag and a new epoch is
// about to start: the entry then covers writes that this replica made and has lost.
func (s *Store) withoutOwnWrites(tx storage.Tx, v changevector.Vector) (changevector.Vector, error) {
	last, err := s.LastEtag(tx)
	if err != nil {
		return nil, err
	}
	tag, id := s.LastWriter()
	if v.Etag(tag, id) > last && s.WriterID() != id {
		return v, nil
	}
	isOwn := func(e changevector.Entry) bool { return e.Tag == tag && e.DatabaseID == id }
	return slices.DeleteFunc(slices.Clone(v), isOwn), nil
}

// EndEpoch cuts off the epoch end.DatabaseID after end.Etag, and starts nextEpoch. The store then
// no longer claims the later etags, so it accepts the writes that other replicas have under them.
// In the same transaction, the caller must reissue the rows that have such etags; see Reissue.
func (s *Store) EndEpoch(tx *storage.WriteTx, end changevector.Entry, nextEpoch Epoch) error {
	s.epochs.forWrite() // Run the epoch policy now, so that it cannot replace nextEpoch later.
	s.epochs.next.Store(&nextEpoch)
	w, err := s.startWrite(tx)
	defer w.release()
	if err != nil {
		return err
	}
	if w.state.isNew() {
		return w.putState()
	}
	written, err := changevector.Parse(string(w.state.vector))
	if err != nil {
		return err
	}
	w.state.vector = truncateVector(written, end).AppendText(nil)
	_, err = s.writeState(tx, nil, w.state)
	return err
}

// Reissue stores a document or its tombstone again as a write of the current epoch. Its change
// vector loses the writes that EndEpoch has cut off at end. Its time and content do not change.
func (s *Store) Reissue(tx *storage.WriteTx, id string, end changevector.Entry) error {
	w, err := s.startWriteOf(tx, id, withBody)
	defer w.release()
	if err != nil || w.old.State == version.InConflict || w.old.State == version.Missing {
		return err
	}
	v := w.old.Version
	v.IsLate = false
	previous, err := changevector.Parse(string(v.Vector))
	if err == nil {
		v.Vector, err = w.NextVector(truncateVector(previous, end).AppendText(nil))
	}
	if err != nil {
		return err
	}
	if origin, _ := changevector.Parse(v.Origin.Vector); changevector.Compare(truncateVector(origin, end), origin) != changevector.Equal {
		v.Origin.Vector = string(v.Vector) // the origin is among the truncated writes, so it is reissued too
	}
	return w.commitVerbatim(&v)
}

// truncateVector returns v without the writes that the epoch end.DatabaseID made after end.Etag.
func truncateVector(v changevector.Vector, end changevector.Entry) changevector.Vector {
	return slices.DeleteFunc(v.CapAt(end), func(e changevector.Entry) bool { return e.Etag == 0 })
}
