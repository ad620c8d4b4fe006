package database

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Holder is somebody who keeps an old state of the database: what was committed since cannot leave the journals.
type Holder struct {
	What      string       // such as "GET /databases/shop/streams/docs"
	Since     time.Time    // when it came
	State     storage.TxID // the last transaction that it sees
	HeldBytes int64        // of journals that are kept because of it
}

// Holding is one reader's part in it. It belongs to the request that reads, which shows it when it begins to wait for its client: until
// then nobody has to know. The zero value is ready.
type Holding struct {
	db     *DB
	tx     *storage.ReadTx // nil while nothing is read
	holder Holder
	place  int64 // of its state
	end    func()
	shown  bool
	over   atomic.Int64 // bytes that were held when it was ended; 0: it was not
}

// ViewBy is View by a reader that may take long; with a token it is ViewLease.
func (db *DB) ViewBy(h *Holding, token string, fn func(tx *storage.ReadTx) error) error {
	tx, err := db.readBy(token)
	if err != nil {
		return err
	}
	defer tx.Close()
	if token != "" && planted.Is(planted.LeaseMoves) {
		return db.View(fn)
	}
	h.db, h.tx = db, tx
	defer h.hide()
	return fn(tx)
}

func (db *DB) readBy(token string) (*storage.ReadTx, error) {
	if token == "" {
		return db.env.Read()
	}
	return db.leases.read(token, db.options.Now())
}

// Show has the reader listed among the Holders until its View ends. end is called when it holds back too much: it must make the reader
// return soon, from whatever it waits for, and return at once itself. Err tells then why.
func (h *Holding) Show(what string, since time.Time, end func()) {
	if h.tx == nil || h.shown { // nothing is held, or that is known
		return
	}
	h.shown, h.end = true, end
	h.holder, h.place = Holder{What: what, Since: since, State: h.tx.ID()}, h.tx.Place()
	h.db.holders.add(h)
}

// IsShown says whether the reader is listed.
func (h *Holding) IsShown() bool { return h.shown }

func (h *Holding) hide() {
	if h.shown {
		h.db.holders.remove(h)
		h.shown = false
	}
	h.tx = nil
}

// Err is an error of kind fault.Unavailable when the reader was ended, else nil.
func (h *Holding) Err() error {
	if held := h.over.Load(); held > 0 {
		return fault.Errorf(fault.Unavailable,
			"the response was ended: while the client read it, its snapshot held back %d bytes of journals, and "+
				"the limit is %d bytes, or less on a full disk (Storage.MaxHeldBackInMb)",
			held, h.db.options.Storage.HeldBackBytesMax)
	}
	return nil
}

// holders are those of a database that are shown.
type holders struct {
	count atomic.Int32 // len(list)
	mu    sync.Mutex   // guards what follows; held while a reader is ended
	list  []*Holding
}

func (hs *holders) add(h *Holding) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.list = append(hs.list, h)
	hs.count.Store(int32(len(hs.list)))
}

func (hs *holders) remove(h *Holding) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.list = slices.DeleteFunc(hs.list, func(other *Holding) bool { return other == h })
	hs.count.Store(int32(len(hs.list)))
}

// Holders returns who keeps a state for long, the oldest state first: requests whose client takes its time, and leased snapshots.
func (db *DB) Holders() []Holder {
	var list []Holder
	db.holders.mu.Lock()
	for _, h := range db.holders.list {
		one := h.holder
		one.HeldBytes = db.env.HeldBack(h.place)
		list = append(list, one)
	}
	db.holders.mu.Unlock()
	db.leases.mu.Lock()
	for _, l := range db.leases.byToken {
		list = append(list, Holder{What: l.what, Since: l.begun, State: l.tx.ID(), HeldBytes: db.env.HeldBack(l.tx.Place())})
	}
	db.leases.mu.Unlock()
	slices.SortFunc(list, func(a, b Holder) int { return cmp.Or(cmp.Compare(a.State, b.State), a.Since.Compare(b.Since)) })
	return list
}

// heldBackMax is how much one reader may hold back: a part of the bound only on a full disk.
func (db *DB) heldBackMax() int64 {
	if db.env.IsShort() {
		return db.options.Storage.HeldBackBytesMax / heldBackPartWhenShort
	}
	return db.options.Storage.HeldBackBytesMax
}

// endHolders ends the readers that hold back too much.
func (db *DB) endHolders() {
	if db.holders.count.Load() == 0 {
		return
	}
	most := db.heldBackMax()
	db.holders.mu.Lock()
	defer db.holders.mu.Unlock()
	for _, h := range db.holders.list {
		if held := db.env.HeldBack(h.place); held > most && h.over.CompareAndSwap(0, held) {
			h.end()
		}
	}
}
