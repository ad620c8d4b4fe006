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
const recoverOwner owner = 1

// recover replays the log on top of the state in the newest header, verifies the resulting pages,
// and publishes the first snapshot.
//
// After a crash, the data file may hold any version of a page since the header, or a torn mixture
// of versions. That does not matter, because records store absolute byte ranges: every byte that
// differs between these versions is overwritten by some record, so replay always produces the same
// page. The hash in the page's last record confirms the result.
func (e *Env) recover() (err error) {
	if e.vault != nil { // derive the keys once rather than for each page
		e.vault.open()
		defer e.vault.close()
	}
	r := &recovery{env: e, mark: e.headers.current().mark, proofs: map[PageNo]proof{}}
	defer func() {
		if err != nil {
			r.giveBack()
		}
	}()
	m := r.mark
	op := e.io.Begin(iometrics.Recovery, journalDirName, 0)
	end, err := journal.Replay(e.journalOptions(e.id), journal.Start{Position: m.end, Tx: uint64(m.tx), Hash: m.hash}, r.apply)
	op.DoneBytes(end.Bytes, err)
	if newer, ok := errors.AsType[*journal.NewerVersionError](err); ok {
		return &NewerFormatError{Dir: e.opts.Dir, Part: "journal", Found: uint32(newer.Found), Readable: journal.Version}
	}
	if err != nil {
		return asCorrupt(err)
	}
	if err := r.prove(); err != nil {
		if end.Ignored == nil {
			return err
		}
		e.opts.Logger.Warn("ignored pages that are newer than the journal", "dir", e.opts.Dir, "err", err)
	}
	e.counts.recoveredRecords, e.counts.recoverBytes = int64(end.Records), end.Bytes
	e.owners = recoverOwner
	if end.Ignored != nil {
		e.opts.Logger.Warn("ignored invalid journal", "dir", e.opts.Dir, "err", end.Ignored)
		r.mark.tx = max(r.mark.tx, TxID(end.TxSeen)) // so that no page appears to come from a future transaction
	}
	r.mark.end = end.Position
	r.publish()
	if e.opts.ReadOnly {
		return nil
	}
	if err := e.holds.load(r.mark.tx, e.headers.firstJournal(), end.Ignored != nil); err != nil {
		return err
	}
	if e.replayed = end.Journal; end.Ignored != nil {
		e.replayed = 0 // later journals contain records too
	}
	return e.beginWhenOpened()
}

func (e *Env) journalOptions(id journal.EnvID) journal.Options {
	compressAbove := e.opts.CompressAboveBytes
	if compressAbove < 0 {
		compressAbove = journal.PayloadBytesMax
	}
	return journal.Options{
		FS: e.opts.FS, Dir: e.opts.journalDir(), Env: id,
		BytesMin: e.opts.JournalBytesMin, BytesMax: e.opts.JournalBytesMax,
		CompressAbove: compressAbove, IgnoreInvalid: e.opts.IgnoreInvalidJournal, Cipher: e.recordCipher(),
	}
}

// recordCipher returns the cipher for journal records, or nil if the environment is not encrypted.
func (e *Env) recordCipher() journal.Cipher {
	if e.vault == nil {
		return nil
	}
	return e.vault
}

// asCorrupt wraps errors about the contents of a journal in a *CorruptError, and returns other
// errors unchanged.
func asCorrupt(err error) error {
	var log *journal.CorruptError
	var record *journal.DecodeError
	if errors.As(err, &log) || errors.As(err, &record) {
		return &CorruptError{File: "journal", Err: err}
	}
	return err
}

// IsInvalidJournal reports whether err is an error that Options.IgnoreInvalidJournal would
// suppress.
func IsInvalidJournal(err error) bool {
	_, ok := errors.AsType[*journal.CorruptError](err)
	return ok
}

// recovery holds the state that journal records are applied to.
type recovery struct {
	env        *Env
	mark       mark
	table      table
	tableBytes int64
	noRoom     bool             // a spill failed with a transient error, so all pages stay in memory
	proofs     map[PageNo]proof // expected checksums of the pages that spill has written to the data file
}

// pageChecksum is the hash and length of a page or overflow run, according to its last record.
type proof struct {
	hash  uint64
	pages int
}

// apply applies one record.
func (r *recovery) apply(record journal.Record) error {
	catalog, _, err := btree.DecodeState(record.State)
	if err != nil {
		return &journal.DecodeError{Reason: "the state of the catalog makes no sense"}
	}
	r.mark = mark{
		tx: TxID(record.Tx), nextPage: PageNo(record.NextPage), catalog: catalog, hash: record.Hash, time: commitTime(record.State),
		volume: r.mark.volume + int64(max(record.Bytes, len(record.Payload))),
	}
	for payload := record.Payload; len(payload) > 0; {
		var c journal.Change
		if c, payload, err = journal.DecodeChange(payload); err != nil {
			return err
		}
		if err := r.change(c); err != nil {
			return err
		}
	}
	if r.tableBytes <= min(replayBytesMax, r.env.opts.MaxUnflushedBytes) || r.env.opts.ReadOnly || r.noRoom {
		return nil
	}
	if err := r.spill(); vfs.Passes(err) {
		r.noRoom = true // better to exceed the memory limit than to fail to open
		r.env.data.abandon()
		for b := range r.table.all() {
			delete(r.proofs, b.no)
		}
	} else if err != nil {
		return err
	}
	return nil
}

func (r *recovery) change(c journal.Change) (err error) {
	if c.Page == 0 || c.Page >= uint64(r.mark.nextPage) || uint64(c.Pages) > uint64(r.mark.nextPage)-c.Page {
		return &journal.DecodeError{Reason: fmt.Sprintf("page %d lies outside of the file", c.Page)}
	}
	no := PageNo(c.Page)
	if c.Kind == journal.Free {
		for i := range PageNo(c.Pages) {
			delete(r.proofs, no+i)
			r.drop(r.table.remove(recoverOwner, no+i))
		}
		return nil
	}
	delete(r.proofs, no)
	b := r.table.get(no)
	switch {
	case c.Kind == journal.New:
		if b, err = r.env.pool.takeZero(no, c.Pages); err == nil {
			b.born = r.mark.tx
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
	b.tx, b.hash, b.owner = r.mark.tx, c.Hash, recoverOwner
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

// load reads a page from the data file without verifying it. Anything that the file lacks reads as
// zero.
func (r *recovery) load(no PageNo, pages int) (*buffer, error) {
	b, err := r.env.pool.takeZero(no, pages)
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
	if err := r.env.data.reserve(r.mark.nextPage); err != nil {
		return err
	}
	if c := r.env.data.crypto; c != nil {
		header := r.env.headers.current().tx
		if err := c.begin(header, header, r.mark.tx); err != nil {
			return err
		}
		defer c.end()
	}
	var written []*buffer
	for b := range r.table.all() {
		// If the data file no longer held a page when its changes were replayed, a later record
		// frees that page. It has no valid header, which encryption needs, so it is skipped.
		if r.env.data.crypto == nil || page.Number(b.data) == b.no && page.RunLen(b.data) == b.pages() {
			if err := r.env.data.put(b); err != nil {
				return err
			}
		}
		r.proofs[b.no] = proof{b.hash, b.pages()}
		written = append(written, b)
	}
	if err := r.env.data.finish(); err != nil {
		return err
	}
	r.env.pool.release(written)
	r.table, r.tableBytes = table{}, 0
	r.env.counts.spills++
	return nil
}

// verify compares each recovered page with the hash in its last record. This also detects
// corruption in parts of the page that no record touched.
func (r *recovery) prove() error {
	for b := range r.table.all() {
		if xxh3.Hash(b.data) != b.hash {
			return corruptPage(b.no, errNotAsRecorded)
		}
	}
	for no, want := range r.proofs {
		b, err := r.load(no, want.pages)
		if err != nil {
			return err
		}
		same := xxh3.Hash(b.data) == want.hash
		r.env.pool.release([]*buffer{b})
		if !same {
			return corruptPage(no, errNotAsRecorded)
		}
	}
	return nil
}

const errNotAsRecorded = damage("after recovery it is not what its last journal record says")

// publish publishes the recovered state as the first snapshot, which takes ownership of the pages.
func (r *recovery) publish() {
	r.env.chain.publish(&snapshot{
		mark: r.mark, table: r.table, tableBytes: r.tableBytes, file: r.env.data.view,
	}, nil)
	r.table, r.tableBytes = table{}, 0
}

// releasePages releases the pages of a failed recovery. The memory of decrypted pages is not
// garbage collected, so their plaintext would otherwise remain.
func (r *recovery) giveBack() {
	var pages []*buffer
	for b := range r.table.all() {
		pages = append(pages, b)
	}
	r.env.pool.release(pages)
	r.table, r.tableBytes = table{}, 0
}
