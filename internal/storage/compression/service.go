package compression

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A Service compresses the values of one environment. It is safe for concurrent use.
type Service struct {
	opts       Options
	decoders   decoderCache
	background background
	sessions   sync.Pool
	lastUsed   sync.Map // by compact name: a *zdict.Decoder; see Precompress

	trainMu sync.Mutex // held while a dictionary is trained and the copies are written

	mu       sync.Mutex // guards the fields below
	monitors map[string]*monitor
	// candidates holds, by name, the dictionaries that are trained and saved in the copies, but not
	// yet known to be committed.
	candidates map[string]*candidate
	nextID     uint32           // no dictionary with this or a higher ID has ever been created
	encoders   []*zdict.Encoder // idle encoders, most recently used last
	// number of values committed under all names; the clock by which idle collectors are detected
	committedValues uint64
	counts          counters
}

// A candidate is a trained dictionary that is waiting for a write transaction to register it.
type candidate struct {
	dictionary    zdict.Dictionary
	predecessorID uint32 // the current dictionary at training time, and the only one that it may replace
	decoder       *zdict.Decoder
	// a transaction has registered it, but may have been rolled back; only mutation testing reads
	// this
	registered bool
}

// Open returns the service for an open environment, and repairs the dictionary copies if they are
// corrupt or incomplete. The service must be closed before the environment.
//
// A corrupt registry is not an error, because values can still be read with the copies. Open
// returns a *zdict.NewerFormatError if a newer release wrote the registry or the copies.
func Open(opts Options) (*Service, error) {
	opts = opts.withDefaults()
	s := &Service{opts: opts, monitors: map[string]*monitor{}, candidates: map[string]*candidate{}}
	noDictionary, err := zdict.NewDecoder(nil, s.decoderOptions())
	if err != nil {
		return nil, err
	}
	s.decoders.init(noDictionary)
	if err := s.openCopies(); err != nil {
		return nil, fmt.Errorf("open dictionaries of %q: %w", opts.Dir, err)
	}
	return s, nil
}

// openCopies determines the next unused ID, and rewrites the copies if they are missing, corrupt or
// incomplete. No copies are needed while the registry's next ID is 1, because no dictionary has
// ever been registered.
func (s *Service) openCopies() error {
	copies, copiesErr := ReadCopies(s.opts.FS, s.opts.Dir, s.opts.Sealer)
	s.nextID = max(1, copies.Next)
	tx, err := s.opts.Env.Read()
	if err != nil {
		return err
	}
	defer tx.Close()
	next, err := loadNextID(tx)
	// Stop here, because repairing the copies would destroy data in the newer format.
	if joined := errors.Join(copiesErr, err); isNewerFormat(joined) {
		return joined
	}
	if err != nil {
		s.opts.Logger.Error("dictionary registry is corrupt", "dir", s.opts.Dir, "err", err)
		return nil
	}
	s.nextID = max(s.nextID, next)
	if s.opts.ReadOnly || next == 1 || copiesErr == nil && matchesRegistry(copies, tx) {
		return nil
	}
	if _, ok := errors.AsType[*zdict.SealedError](copiesErr); ok {
		// The key is missing, or unencrypted files were planted in an encrypted environment.
		// Neither is corruption that a rewrite should repair.
		return copiesErr
	}
	if err := s.writeCopies(nil); isNewerFormat(err) {
		return err
	} else if err != nil { // the registry holds the dictionaries, and the next training tries again
		s.opts.Logger.Warn("failed to repair dictionary copies", "dir", s.opts.Dir, "err", err)
	}
	return nil
}

func isNewerFormat(err error) bool {
	_, newer := errors.AsType[*zdict.NewerFormatError](err)
	return newer
}

// Close stops training. Sessions and reads keep working, but no longer lead to new dictionaries.
// Close is idempotent.
func (s *Service) Close() error {
	s.background.stop()
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, m := range s.monitors {
		m.stopCollecting()
		delete(s.monitors, name)
	}
	s.encoders = nil
	return nil
}

// Begin starts a session that compresses values within tx. The caller must end it with
// Session.Committed if tx commits, and with Session.Discard otherwise.
func (s *Service) Begin(tx *storage.WriteTx) *Session {
	invariant.Assert(!s.opts.ReadOnly, "session started on a read-only service")
	s.mu.Lock()
	defer s.mu.Unlock()
	session, isRecycled := s.sessions.Get().(*Session)
	if !isRecycled {
		session = &Session{service: s, byName: map[string]*nameState{}}
	}
	session.tx, session.txID, session.ended = tx, tx.ID(), false
	session.rng = *rand.NewPCG(s.opts.Rand.Uint64(), s.opts.Rand.Uint64())
	return session
}

func (s *Service) decoderOptions() zdict.DecoderOptions {
	return zdict.DecoderOptions{Wipe: s.opts.Wipe}
}

// Trim releases the idle encoders and the cached decoders.
func (s *Service) Trim() {
	s.decoders.reset()
	s.lastUsed.Clear()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.encoders = nil
}

// takeEncoder returns an encoder for dictionary id, for the exclusive use of one session. It reuses
// an idle one if possible.
func (s *Service) takeEncoder(tx storage.Tx, id uint32) (*zdict.Encoder, error) {
	s.mu.Lock()
	for i, e := range s.encoders {
		if e.ID() == id {
			s.encoders = append(s.encoders[:i], s.encoders[i+1:]...)
			s.mu.Unlock()
			return e, nil
		}
	}
	s.mu.Unlock()
	if id == 0 {
		return zdict.NewEncoder(nil)
	}
	d, found, err := loadDictionary(tx, id)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, &zdict.UnknownDictionaryError{ID: id}
	}
	return zdict.NewEncoder(&d)
}

// putEncoder returns an encoder to the idle list.
func (s *Service) putEncoder(e *zdict.Encoder) {
	if s.opts.Wipe {
		e.Scrub()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.encoders) == encodersMax {
		s.encoders = append(s.encoders[:0], s.encoders[1:]...)
	}
	s.encoders = append(s.encoders, e)
}
