package storage

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// firstTx is the ID of the transaction that creates an environment. Its state holds nothing but the
// free space bitmap.
const firstTx TxID = 1

// create creates a new environment. The data file is durably renamed to its final name as the last
// step. Until then there is no environment, and the next Open starts over on whatever a crash has
// left.
func (e *Env) create() error {
	if err := e.checkDataFileNotLost(); err != nil {
		return err
	}
	invariant.Assert(e.opts.Rand != nil, "storage.Options needs Rand to create an environment")
	var id journal.EnvID
	binary.LittleEndian.PutUint64(id[:], e.opts.Rand.Uint64())
	binary.LittleEndian.PutUint64(id[8:], e.opts.Rand.Uint64())

	log, err := journal.Create(e.journalOptions(id), 0)
	if err != nil {
		return err
	}
	first := commitState{tx: firstTx, end: log.End()}
	if err := log.Close(); err != nil {
		return err
	}
	h := header{version: plainVersion, env: id, commitState: first}
	if e.opts.Encryption != nil {
		h.version, h.algorithm = FormatVersion, cmp.Or(e.opts.Encryption.Algorithm, crypt.PreferredAlgorithm())
		e.keyCache = newKeyCache(e.opts.Encryption, h.algorithm, id)
	}
	data, err := e.initialPages(&h.commitState)
	if err != nil {
		return err
	}
	return e.createFiles(h, data)
}

// checkDataFileNotLost returns an error if the headers show that the environment was in use
// although its data file is missing. Creating a new data file would hide that loss.
func (e *Env) checkDataFileNotLost() error {
	h, err := openHeaders(&e.opts, 0)
	if err != nil {
		if _, ok := errors.AsType[*NewerFormatError](err); ok {
			return err
		}
		return nil // there are no headers, or only partial ones from a crash
	}
	last := h.current()
	if err := h.close(); err != nil {
		return err
	}
	// Creation writes sequence numbers 1 and 2, so a higher one shows that the environment was
	// used.
	if last.sequence > uint64(len(headerNames)) {
		return &CorruptError{File: dataName, Err: fmt.Errorf("the file is missing, but the headers record transaction %d", last.tx)}
	}
	return nil
}

// createFiles durably writes both headers and then the data file.
func (e *Env) createFiles(h header, data []byte) error {
	for i, name := range headerNames {
		h.sequence = uint64(i + 1)
		if err := vfs.WriteFileDurable(e.opts.FS, e.opts.path(name), appendSignedHeader(nil, h, e.keyCache)); err != nil {
			return err
		}
	}
	return vfs.WriteFileDurable(e.opts.FS, e.opts.path(dataName), data)
}

// initialPages returns the contents of an empty environment's data file, and sets state.nextPage.
func (e *Env) initialPages(state *commitState) ([]byte, error) {
	pages := seedPages{}
	space, err := freespace.Create(pages)
	if err != nil {
		return nil, err
	}
	state.nextPage = space.NextPage()
	data := make([]byte, growPagesMin*pageBytes)
	for no, p := range pages {
		page.SetTx(p, uint64(state.tx))
		if err := e.sealInitialPage(p); err != nil {
			return nil, err
		}
		copy(data[no*pageBytes:], p)
	}
	return data, nil
}

// sealInitialPage checksums or encrypts a page of a new environment.
func (e *Env) sealInitialPage(p []byte) error {
	if e.keyCache == nil {
		page.Seal(p)
		return nil
	}
	nonce, err := e.keyCache.Nonce()
	if err != nil {
		return err
	}
	defer e.keyCache.release()
	e.keyCache.acquire().SealPage(p, nonce)
	return nil
}

// seedPages implements freespace.Pages in memory, to build the first bitmap before the environment
// exists.
type seedPages map[PageNo][]byte

func (s seedPages) Page(no PageNo) ([]byte, error) { return s.Copy(no) }

func (s seedPages) Copy(no PageNo) ([]byte, error) {
	invariant.Assert(s[no] != nil, "page %d was not created", no)
	return s[no], nil
}

func (s seedPages) Create(no PageNo) ([]byte, error) {
	s[no] = make([]byte, pageBytes)
	return s[no], nil
}
