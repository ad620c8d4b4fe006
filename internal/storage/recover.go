package storage

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/zeebo/xxh3"
)

// recoverOwner owns the page table during recovery.
const recoverOwner ownerID = 1

// recover replays the log on top of the state in the newest header, verifies the resulting pages,
// and publishes the first snapshot.
//
// After a crash, the data file may hold any version of a page since the header, or a torn mixture
// of versions. That does not matter, because records store absolute byte ranges: every byte that
// differs between these versions is overwritten by some record, so replay always produces the same
// page. The hash in the page's last record confirms the result.
func (e *Env) recover() (err error) {
	if e.keyCache != nil { // derive the keys once rather than for each page
		e.keyCache.acquire()
		defer e.keyCache.release()
	}
	r := &recovery{env: e, state: e.headers.current().commitState, spilled: map[PageNo]pageChecksum{}}
	defer func() {
		if err != nil {
			r.releasePages()
		}
	}()
	start := r.state
	op := e.io.Begin(iometrics.Recovery, journalDirName, 0)
	end, err := journal.Replay(e.journalOptions(e.id), journal.Start{Position: start.end, Tx: uint64(start.tx), Hash: start.hash}, r.apply)
	op.DoneBytes(end.Bytes, err)
	if newer, ok := errors.AsType[*journal.NewerVersionError](err); ok {
		return &NewerFormatError{Dir: e.opts.Dir, Part: "journal", Found: uint32(newer.Found), Readable: journal.Version}
	}
	if err != nil {
		return asCorrupt(err)
	}
	if err := r.verify(); err != nil {
		if end.IgnoredErr == nil {
			return err
		}
		e.opts.Logger.Warn("ignored pages that are newer than the journal", "dir", e.opts.Dir, "err", err)
	}
	e.counts.recoveredRecords, e.counts.recoveredBytes = int64(end.Records), end.Bytes
	e.lastOwnerID = recoverOwner
	if end.IgnoredErr != nil {
		e.opts.Logger.Warn("ignored invalid journal", "dir", e.opts.Dir, "err", end.IgnoredErr)
		// Pages of the ignored transactions may have been flushed. Advance the transaction ID past
		// these transactions, or checkNotNewer would reject their pages.
		r.state.tx = max(r.state.tx, TxID(end.HighestTx))
	}
	r.state.end = end.Position
	r.publish()
	if e.opts.ReadOnly {
		return nil
	}
	if err := e.holds.load(r.state.tx, e.headers.firstJournal(), end.IgnoredErr != nil); err != nil {
		return err
	}
	if e.lastReplayedJournal = end.Journal; end.IgnoredErr != nil {
		e.lastReplayedJournal = 0 // unknown: later journals contain records too, and must not be reused yet
	}
	return e.tryInitWritable()
}

func (e *Env) journalOptions(id journal.EnvID) journal.Options {
	compressAbove := e.opts.CompressAboveBytes
	if compressAbove < 0 {
		compressAbove = journal.PayloadBytesMax
	}
	return journal.Options{
		FS: e.opts.FS, Dir: e.opts.journalDir(), Env: id,
		BytesMin: e.opts.JournalBytesMin, BytesMax: e.opts.JournalBytesMax,
		CompressAboveBytes: compressAbove, IgnoreInvalid: e.opts.IgnoreInvalidJournal, Cipher: e.recordCipher(),
	}
}

// recordCipher returns the cipher for journal records, or nil if the environment is not encrypted.
func (e *Env) recordCipher() journal.Cipher {
	if e.keyCache == nil {
		return nil
	}
	return e.keyCache
}

// asCorrupt wraps errors about the contents of a journal in a *CorruptError, and returns other
// errors unchanged.
func asCorrupt(err error) error {
	var corruptErr *journal.CorruptError
	var decodeErr *journal.DecodeError
	if errors.As(err, &corruptErr) || errors.As(err, &decodeErr) {
		return &CorruptError{File: "journal", Err: err}
	}
	return err
}

// IsInvalidJournal reports whether Options.IgnoreInvalidJournal would suppress err.
func IsInvalidJournal(err error) bool {
	_, ok := errors.AsType[*journal.CorruptError](err)
	return ok
}

// recovery holds the state that journal records are applied to.
type recovery struct {
	env           *Env
	state         commitState
	table         pageTable
	tableBytes    int64
	spillDisabled bool                    // a spill failed with a transient error, so all pages stay in memory
	spilled       map[PageNo]pageChecksum // expected checksums of the pages that were spilled to the data file
}

// pageChecksum is the hash and length of a page or overflow run, according to its last record.
type pageChecksum struct {
	hash  uint64
	pages int
}

func (r *recovery) apply(record journal.Record) error {
	catalog, _, err := btree.DecodeState(record.State)
	if err != nil {
		return &journal.DecodeError{Reason: "the state of the catalog is invalid"}
	}
	r.state = commitState{
		tx: TxID(record.Tx), nextPage: PageNo(record.NextPage), catalog: catalog, hash: record.Hash, time: commitTime(record.State),
		journalOffset: r.state.journalOffset + int64(max(record.Bytes, len(record.Payload))),
	}
	for payload := record.Payload; len(payload) > 0; {
		var c journal.Change
		if c, payload, err = journal.DecodeChange(payload); err != nil {
			return err
		}
		if err := r.applyChange(c); err != nil {
			return err
		}
	}
	if r.tableBytes <= min(replayBytesMax, r.env.opts.MaxUnflushedBytes) || r.env.opts.ReadOnly || r.spillDisabled {
		return nil
	}
	if err := r.spill(); vfs.IsTransient(err) {
		r.spillDisabled = true // better to exceed the memory limit than to fail to open
		r.env.data.resetBatch()
		for b := range r.table.all() {
			delete(r.spilled, b.no)
		}
	} else if err != nil {
		return err
	}
	return nil
}

func (r *recovery) applyChange(c journal.Change) (err error) {
	if c.Page == 0 || c.Page >= uint64(r.state.nextPage) || uint64(c.Pages) > uint64(r.state.nextPage)-c.Page {
		return &journal.DecodeError{Reason: fmt.Sprintf("page %d is outside the file", c.Page)}
	}
	no := PageNo(c.Page)
	r.env.data.view.states.forgetVersion(no)
	if c.Kind == journal.Free {
		for i := range PageNo(c.Pages) {
			delete(r.spilled, no+i)
			r.drop(r.table.remove(recoverOwner, no+i))
		}
		return nil
	}
	delete(r.spilled, no)
	b := r.table.get(no)
	switch {
	case c.Kind == journal.New:
		if b, err = r.env.pool.getZeroed(no, c.Pages); err == nil {
			b.createdTx = r.state.tx
		}
	case b == nil:
		b, err = r.load(no, c.Pages)
	case b.pages() != c.Pages:
		return &journal.DecodeError{Reason: fmt.Sprintf("page %d changes its length", no)}
	}
	if err != nil {
		return err
	}
	if _, err := journal.Apply(b.data, c.Ranges); err != nil {
		if r.table.get(no) != b {
			r.env.pool.release([]*buffer{b})
		}
		return err
	}
	b.tx, b.hash, b.owner = r.state.tx, c.Hash, recoverOwner
	if old := r.table.set(recoverOwner, b); old != b {
		r.tableBytes += int64(len(b.data))
		r.drop(old)
	}
	return nil
}

func (r *recovery) drop(old *buffer) {
	if old != nil {
		r.tableBytes -= int64(len(old.data))
		r.env.pool.release([]*buffer{old})
	}
}

// load reads a page from the data file without verifying it. Missing bytes read as zero.
func (r *recovery) load(no PageNo, pages int) (*buffer, error) {
	b, err := r.env.pool.getZeroed(no, pages)
	if err != nil {
		return nil, err
	}
	if err := r.env.data.read(b.data, no); err != nil {
		r.env.pool.release([]*buffer{b})
		return nil, err
	}
	return b, nil
}

// spill writes the recovered pages to the data file to limit memory use. Later records may modify
// them again.
func (r *recovery) spill() error {
	if err := r.env.data.reserve(r.state.nextPage); err != nil {
		return err
	}
	if c := r.env.data.crypto; c != nil {
		headerTx := r.env.headers.current().tx
		if err := c.begin(headerTx, headerTx, r.state.tx); err != nil {
			return err
		}
		defer c.end()
	}
	var written []*buffer
	for b := range r.table.all() {
		// A page can lack a valid header if the data file no longer held the contents that its
		// changes apply to. A later record frees such a page, so it is safe to skip. Encryption
		// must skip it, because it takes the page number from the header.
		if r.env.data.crypto == nil || page.Number(b.data) == b.no && page.RunLen(b.data) == b.pages() {
			if err := r.env.data.put(b); err != nil {
				return err
			}
		}
		r.spilled[b.no] = pageChecksum{b.hash, b.pages()}
		written = append(written, b)
	}
	if err := r.env.data.writeBatch(); err != nil {
		return err
	}
	r.env.pool.release(written)
	r.table, r.tableBytes = pageTable{}, 0
	r.env.counts.spills++
	return nil
}

// verify compares each recovered page with the hash in its last record. This also detects
// corruption in parts of the page that no record touched.
func (r *recovery) verify() error {
	for b := range r.table.all() {
		if xxh3.Hash(b.data) != b.hash {
			return corruptPage(b.no, errRecoveredHashMismatch)
		}
	}
	for no, want := range r.spilled {
		b, err := r.load(no, want.pages)
		if err != nil {
			return err
		}
		same := xxh3.Hash(b.data) == want.hash
		r.env.pool.release([]*buffer{b})
		if !same {
			return corruptPage(no, errRecoveredHashMismatch)
		}
	}
	return nil
}

const errRecoveredHashMismatch = corruption("after recovery, it does not match its last journal record")

// publish publishes the recovered state as the first snapshot, which takes ownership of the pages.
func (r *recovery) publish() {
	r.env.chain.publish(&snapshot{
		commitState: r.state, table: r.table, tableBytes: r.tableBytes, file: r.env.data.view,
	}, nil)
	r.table, r.tableBytes = pageTable{}, 0
}

// releasePages releases the pages of a failed recovery. The memory of decrypted pages is not
// garbage collected, so their plaintext would otherwise remain.
func (r *recovery) releasePages() {
	var pages []*buffer
	for b := range r.table.all() {
		pages = append(pages, b)
	}
	r.env.pool.release(pages)
	r.table, r.tableBytes = pageTable{}, 0
}
