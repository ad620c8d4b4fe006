package salvage

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// Names of the files that Run writes.
const (
	DocumentsName       = "documents.ravendbdump"
	PossiblyDeletedName = "possibly-deleted.ravendbdump"
	ReportName          = "report.json"
)

// Run reads the environment in o.Dir, and writes everything that can be recovered to o.Out,
// together with a report.
//
// Damage is not an error, and is described in the report. Run returns a *NothingFoundError,
// *BusyError, *OutputError, *SourceChangedError or *KeyError, an error from o.Encryption, or a file
// system error if it cannot write.
func Run(o Options) (_ *Report, err error) {
	o = o.withDefaults()
	sa := &salvager{opts: o, started: o.Now(), report: newReport(o)}
	defer func() { err = errors.Join(err, sa.close()) }()
	steps := []func() error{
		sa.openSource, sa.prepareOutput, sa.readHeaders, sa.applyJournals, sa.readDictionaries, sa.firstPass, sa.export, sa.writeReport,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return sa.report, nil
}

func newReport(o Options) *Report {
	return &Report{
		Source: o.Dir, Output: o.Out, DataBytes: -1,
		Pages: PageReport{Sound: map[string]int64{}},
	}
}

// salvager holds the state of one call to Run.
type salvager struct {
	opts    Options
	started time.Time
	report  *Report

	lock         io.Closer
	data         *blockFile
	records      *recordFiles
	dataFileOnly bool // Options.Dir names a data file, not an environment

	// header is the newest valid header file, or nil if neither is valid.
	header *header
	// env is the ID of the environment, from the header or else from the journal records.
	env           [16]byte
	overlay       *overlay
	opener        Opener
	images        *pageImages // nil unless encrypted
	nextPage      page.No     // the lowest page that was never used; 0 if unknown
	gaplessFromTx uint64      // see scan.gaplessFromTx
	gaps          []gap       // gaps between the applied records

	dictionaries dictionaries

	resolver     *versionResolver
	refs         rowRefs
	dispositions dispositions
	// rowCount is the number of documents, tombstones and conflicting versions that the first pass
	// has found. dispositions has an entry for each.
	rowCount int64

	// doneBytes and totalBytes are the bytes read so far and the expected total, for
	// Options.Progress.
	doneBytes, totalBytes int64
}

// openSource opens the parts of the environment that exist.
func (sa *salvager) openSource() error {
	info, err := sa.opts.FS.Stat(sa.opts.Dir)
	if err != nil {
		return fmt.Errorf("stat %s: %w", sa.opts.Dir, err)
	}
	dataPath := path.Join(sa.opts.Dir, dataName)
	if !info.IsDir {
		sa.dataFileOnly, dataPath = true, sa.opts.Dir
	} else if err := sa.checkAndLockDir(); err != nil {
		return err
	}
	sa.data, err = openBlockFile(sa.opts.FS, dataPath)
	switch {
	case err == nil:
		sa.report.DataBytes = sa.data.sizeBytes
	case errors.Is(err, fs.ErrNotExist):
		sa.report.note("there is no data file: only data in the journals can be recovered")
	default:
		sa.report.note("the data file cannot be opened: %v", err)
	}
	return nil
}

// checkAndLockDir checks that the directory holds an environment, and locks it to make sure that no
// server has it open.
func (sa *salvager) checkAndLockDir() error {
	names, err := sa.opts.FS.List(sa.opts.Dir)
	if err != nil {
		return fmt.Errorf("list %s: %w", sa.opts.Dir, err)
	}
	if !IsEnvironment(names) {
		return &NothingFoundError{Dir: sa.opts.Dir}
	}
	if slices.Contains(names, swapName) {
		sa.report.note("a compaction was about to finish: %s is also a storage environment, possibly the newer one; it can be salvaged separately",
			path.Join(sa.opts.Dir, compactName))
	}
	if !slices.Contains(names, lockName) {
		return nil // a server would have created the lock file; salvage creates nothing here
	}
	sa.lock, err = sa.opts.FS.Lock(path.Join(sa.opts.Dir, lockName))
	if _, locked := errors.AsType[*vfs.LockedError](err); locked {
		return &BusyError{Dir: sa.opts.Dir}
	}
	if err != nil {
		sa.report.note("cannot determine whether a server has the files open: %v", err)
	}
	return nil
}

// IsEnvironment reports whether a directory with these entries holds an environment, or the remains
// of one.
func IsEnvironment(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return name == dataName || name == journalsDir || slices.Contains(headerNames[:], name)
	})
}

// prepareOutput creates the output directory. It rejects a directory inside the source and, unless
// Force is set, one that is not empty.
func (sa *salvager) prepareOutput() error {
	out, dir := path.Clean(sa.opts.Out), path.Clean(sa.opts.Dir)
	if !sa.dataFileOnly && (out == dir || strings.HasPrefix(out, dir+"/")) {
		return &OutputError{Dir: sa.opts.Out, Reason: "it is inside the input directory, which salvage never changes"}
	}
	if err := sa.opts.FS.MkdirAll(out); err != nil {
		return fmt.Errorf("create output directory: %w", err)
	}
	names, err := sa.opts.FS.List(out)
	if err != nil {
		return fmt.Errorf("list output directory: %w", err)
	}
	if len(names) > 0 && !sa.opts.Force {
		return &OutputError{Dir: sa.opts.Out, Reason: "it is not empty; use --force to write to it anyway"}
	}
	return nil
}

func (sa *salvager) readHeaders() error {
	if sa.dataFileOnly {
		sa.report.note("only a data file was found: cannot determine how complete it is")
		return nil
	}
	sa.header, sa.report.Headers = readHeaders(sa.opts.FS, sa.opts.Dir)
	if sa.header == nil {
		sa.report.note("no header is valid: cannot determine how complete the data file is")
		return nil
	}
	sa.env, sa.nextPage = sa.header.env, sa.header.nextPage
	return nil
}

// initDecryption obtains the Opener and indexes the page images, if the environment is encrypted.
func (sa *salvager) initDecryption() (err error) {
	encrypted := sa.opts.Encryption != nil
	if sa.header != nil && sa.header.encrypted != encrypted {
		if encrypted {
			return &KeyError{Dir: sa.opts.Dir, Reason: "the database is not encrypted: remove the key", NotEncrypted: true}
		}
		return &KeyError{Dir: sa.opts.Dir, Reason: "the database is encrypted: provide its key"}
	}
	if !encrypted {
		return nil
	}
	sa.images = openImages(sa.opts.FS, sa.opts.Dir, sa.env)
	sa.opener, err = sa.opts.Encryption(sa.env)
	return err
}

// newScan returns a scan of all pages that records its findings in report.
func (sa *salvager) newScan(report *Report, onRow func(foundRow) error) *scan {
	doneBytesBefore := sa.doneBytes
	return &scan{
		data: sa.data, overlay: sa.overlay, opener: sa.opener, images: sa.images, dictionaries: &sa.dictionaries,
		syncedTx: sa.syncedTx(), report: report, nextPage: sa.nextPage, gaplessFromTx: sa.gaplessFromTx,
		onRow: onRow, overflows: newOverflowTracker(),
		progress: func(done int64) {
			sa.doneBytes = doneBytesBefore + min(done, max(0, sa.report.DataBytes))
			sa.opts.Progress(sa.doneBytes, sa.totalBytes)
		},
	}
}

// syncedTx returns the transaction up to which the data file is known to be complete, or the
// maximum value if there is no header.
func (sa *salvager) syncedTx() uint64 {
	if sa.header == nil {
		return math.MaxUint64
	}
	return sa.header.tx
}

// firstPass scans all pages to find the rows and the damage, and then decides which version of each
// document wins. It returns a *KeyError if the environment is encrypted, and the scan finds no
// valid page.
func (sa *salvager) firstPass() error {
	sa.resolver = &versionResolver{inMemoryMax: sa.opts.ResolverRowsMax, temp: tempFile{fs: sa.opts.FS, name: path.Join(sa.opts.Out, "rows.tmp")}}
	refsMax := sa.opts.ResolverRowsMax/refsDivisor + 1
	for name, target := range map[string]*sorter{
		"belongings.tmp": &sa.refs.documents, "revisions.tmp": &sa.refs.revisions, "chunks.tmp": &sa.refs.chunks,
	} {
		*target = sorter{inMemoryMax: refsMax, temp: tempFile{fs: sa.opts.FS, name: path.Join(sa.opts.Out, name)}}
	}
	s := sa.newScan(sa.report, func(f foundRow) error { return errors.Join(sa.resolver.add(f), sa.refs.addDocument(f)) })
	s.refs = &sa.refs
	if err := s.run(); err != nil {
		return err
	}
	s.overflows.reportMissing(sa.report)
	if sa.opener != nil && sa.data != nil && len(sa.report.Pages.Sound) == 0 {
		return &KeyError{
			Dir: sa.opts.Dir, Reason: "the key does not decrypt any page: it is the wrong key, or the ID of the environment is lost",
		}
	}
	sa.reportGaps(s.newestFileTx)
	sa.reportLostTail(s.newestTx)
	sa.report.Pages.Total = int64(max(s.nextPage, sa.overlay.end()))
	if sa.data != nil {
		sa.report.Pages.Total = max(sa.report.Pages.Total, (sa.data.sizeBytes+page.SizeBytes-1)/page.SizeBytes)
	}
	sa.rowCount = s.ordinal
	var err error
	sa.dispositions, err = sa.resolver.resolve(sa.rowCount)
	return err
}

// reportLostTail reports that the newest journal records are lost. That is the case if newestTx,
// the newest transaction of any page in use, is later than the transactions of the header and of
// all applied records.
func (sa *salvager) reportLostTail(newestTx uint64) {
	lastKnownTx := sa.report.Journals.LastTransaction
	if sa.header != nil {
		lastKnownTx = max(lastKnownTx, sa.header.tx)
	}
	if lastKnownTx > 0 && newestTx > lastKnownTx && !sa.opts.IgnoreJournals {
		sa.reportJournalProblem("the latest transactions are missing: found pages of transaction %d, but the journals end at %d", newestTx, lastKnownTx)
	}
}

func (sa *salvager) writeReport() error {
	elapsed := sa.opts.Now().Sub(sa.started).Seconds()
	sa.report.ElapsedSeconds, sa.report.ReadBytes = elapsed, sa.doneBytes
	if elapsed > 0 {
		sa.report.MegabytesPerSecond = float64(max(0, sa.report.DataBytes)) / 1e6 / elapsed
	}
	text, err := json.MarshalIndent(sa.report, "", "  ")
	if err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	return vfs.WriteFileDurable(sa.opts.FS, path.Join(sa.opts.Out, ReportName), append(text, '\n'))
}

// close closes all open files, and removes the temporary ones.
func (sa *salvager) close() error {
	var err error
	if sa.resolver != nil {
		err = errors.Join(err, sa.resolver.close())
	}
	err = errors.Join(err, sa.refs.close())
	if sa.overlay != nil {
		err = errors.Join(err, sa.overlay.close())
	}
	if sa.records != nil {
		err = errors.Join(err, sa.records.close())
	}
	if sa.images != nil {
		err = errors.Join(err, sa.images.close())
	}
	if sa.data != nil {
		err = errors.Join(err, sa.data.close())
	}
	if closer, ok := sa.opener.(io.Closer); ok {
		err = errors.Join(err, closer.Close())
	}
	if sa.lock != nil {
		err = errors.Join(err, sa.lock.Close())
	}
	return err
}
