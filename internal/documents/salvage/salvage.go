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
// *BusyError, *OutputError, *ChangedError or *KeyError, an error from o.Encryption, or a file
// system error if it cannot write.
func Run(o Options) (_ *Report, err error) {
	o = o.withDefaults()
	r := &salvager{opts: o, started: o.Now(), report: newReport(o)}
	defer func() { err = errors.Join(err, r.close()) }()
	steps := []func() error{
		r.openSource, r.prepareOutput, r.readHeaders, r.applyJournals, r.readDictionaries, r.firstPass, r.export, r.writeReport,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return r.report, nil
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

	header        *header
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
	rows         int64

	doneBytes, totalBytes int64
}

// openSource opens the parts of the environment that exist.
func (r *salvager) openSource() error {
	info, err := r.opts.FS.Stat(r.opts.Dir)
	if err != nil {
		return fmt.Errorf("look at %s: %w", r.opts.Dir, err)
	}
	dataPath := path.Join(r.opts.Dir, dataName)
	if !info.IsDir {
		r.dataFileOnly, dataPath = true, r.opts.Dir
	} else if err := r.checkAndLockDir(); err != nil {
		return err
	}
	r.data, err = openBlocks(r.opts.FS, dataPath)
	switch {
	case err == nil:
		r.report.DataBytes = r.data.sizeBytes
	case errors.Is(err, fs.ErrNotExist):
		r.report.note("there is no data file: only what the journals hold can be found")
	default:
		r.report.note("the data file cannot be opened: %v", err)
	}
	return nil
}

// checkAndLockDir checks that the directory holds an environment, and locks it to make sure that no
// server has it open.
func (r *salvager) checkAndLockDir() error {
	names, err := r.opts.FS.List(r.opts.Dir)
	if err != nil {
		return fmt.Errorf("list %s: %w", r.opts.Dir, err)
	}
	if !IsEnvironment(names) {
		return &NothingFoundError{Dir: r.opts.Dir}
	}
	if slices.Contains(names, swapName) {
		r.report.note("a compaction was about to end: %s is an environment too, perhaps the newer one; it can be salvaged by itself", path.Join(r.opts.Dir, compactName))
	}
	if !slices.Contains(names, lockName) {
		return nil // a server would have created the lock file; salvage creates nothing here
	}
	r.lock, err = r.opts.FS.Lock(path.Join(r.opts.Dir, lockName))
	if _, locked := errors.AsType[*vfs.LockedError](err); locked {
		return &BusyError{Dir: r.opts.Dir}
	}
	if err != nil {
		r.report.note("whether a server has the files open could not be found out: %v", err)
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
func (r *salvager) prepareOutput() error {
	out, dir := path.Clean(r.opts.Out), path.Clean(r.opts.Dir)
	if !r.dataFileOnly && (out == dir || strings.HasPrefix(out, dir+"/")) {
		return &OutputError{Dir: r.opts.Out, Why: "it is inside the input directory, which salvage never changes"}
	}
	if err := r.opts.FS.MkdirAll(out); err != nil {
		return fmt.Errorf("make output directory: %w", err)
	}
	names, err := r.opts.FS.List(out)
	if err != nil {
		return fmt.Errorf("list output directory: %w", err)
	}
	if len(names) > 0 && !r.opts.Force {
		return &OutputError{Dir: r.opts.Out, Why: "it is not empty; use --force to write to it anyway"}
	}
	return nil
}

func (r *salvager) readHeaders() error {
	if r.dataFileOnly {
		r.report.note("a data file alone: nothing tells how far it is complete")
		return nil
	}
	r.header, r.report.Headers = readHeaders(r.opts.FS, r.opts.Dir)
	if r.header == nil {
		r.report.note("no header is valid: nothing tells how far the data file is complete")
		return nil
	}
	r.env, r.nextPage = r.header.env, r.header.nextPage
	return nil
}

// initDecryption obtains the Opener and indexes the page images, if the environment is encrypted.
func (r *salvager) initDecryption() (err error) {
	encrypted := r.opts.Encryption != nil
	if r.header != nil && r.header.encrypted != encrypted {
		if encrypted {
			return &KeyError{Dir: r.opts.Dir, Why: "the database is not encrypted: remove the key", Plain: true}
		}
		return &KeyError{Dir: r.opts.Dir, Why: "the database is encrypted: provide its key"}
	}
	if !encrypted {
		return nil
	}
	r.images = openImages(r.opts.FS, r.opts.Dir, r.env)
	r.opener, err = r.opts.Encryption(r.env)
	return err
}

// newScan returns a scan of all pages that records its findings in report.
func (r *salvager) newScan(report *Report, found func(foundRow) error) *scan {
	before := r.doneBytes
	return &scan{
		data: r.data, overlay: r.overlay, opener: r.opener, images: r.images, dictionaries: &r.dictionaries, syncedTx: r.syncedTx(), report: report, nextPage: r.nextPage, gaplessFromTx: r.gaplessFromTx, onRow: found, overflows: newOverflowTracker(),
		progress: func(done int64) {
			r.doneBytes = before + min(done, max(0, r.report.DataBytes))
			r.opts.Progress(r.doneBytes, r.totalBytes)
		},
	}
}

// syncedTx returns the transaction up to which the data file is known to be complete, or the
// maximum value if there is no header.
func (r *salvager) syncedTx() uint64 {
	if r.header == nil {
		return math.MaxUint64
	}
	return r.header.tx
}

// firstPass scans all pages to find the rows and the damage, and then decides which version of each
// document wins.
func (r *salvager) firstPass() error {
	r.resolver = &versionResolver{max: r.opts.ResolverRowsMax, temp: tempFile{fs: r.opts.FS, name: path.Join(r.opts.Out, "rows.tmp")}}
	refsMax := r.opts.ResolverRowsMax/refsDivisor + 1
	for name, target := range map[string]*sorter{"belongings.tmp": &r.refs.documents, "revisions.tmp": &r.refs.revisions, "chunks.tmp": &r.refs.chunks} {
		*target = sorter{max: refsMax, temp: tempFile{fs: r.opts.FS, name: path.Join(r.opts.Out, name)}}
	}
	s := r.newScan(r.report, func(f foundRow) error { return errors.Join(r.resolver.add(f), r.refs.addDocument(f)) })
	s.refs = &r.refs
	if err := s.run(); err != nil {
		return err
	}
	s.overflows.reportMissing(r.report)
	if r.opener != nil && r.data != nil && len(r.report.Pages.Sound) == 0 {
		return &KeyError{Dir: r.opts.Dir, Why: "the key does not decrypt any page: it is the wrong key, or the ID of the environment is lost"}
	}
	r.reportGaps(s.fileTx)
	r.reportLostTail(s.newestTx)
	r.report.Pages.Total = int64(max(s.nextPage, r.overlay.end()))
	if r.data != nil {
		r.report.Pages.Total = max(r.report.Pages.Total, (r.data.sizeBytes+page.SizeBytes-1)/page.SizeBytes)
	}
	r.rows = s.ordinal
	var err error
	r.dispositions, err = r.resolver.resolve(r.rows)
	return err
}

// reportLostTail reports missing journal records at the end, which show as pages that are newer
// than all headers and journals.
func (r *salvager) reportLostTail(newestTx uint64) {
	known := r.report.Journals.LastTransaction
	if r.header != nil {
		known = max(known, r.header.tx)
	}
	if known > 0 && newestTx > known && !r.opts.IgnoreJournals {
		r.reportJournalProblem("the end is missing: there are pages of transaction %d, the journals end with %d", newestTx, known)
	}
}

func (r *salvager) writeReport() error {
	elapsed := r.opts.Now().Sub(r.started).Seconds()
	r.report.ElapsedSeconds, r.report.ReadBytes = elapsed, r.doneBytes
	if elapsed > 0 {
		r.report.MegabytesPerSecond = float64(max(0, r.report.DataBytes)) / 1e6 / elapsed
	}
	text, err := json.MarshalIndent(r.report, "", "  ")
	if err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	return vfs.WriteFileDurable(r.opts.FS, path.Join(r.opts.Out, ReportName), append(text, '\n'))
}

// close closes all open files, and removes the temporary ones.
func (r *salvager) close() error {
	var err error
	if r.resolver != nil {
		err = errors.Join(err, r.resolver.close())
	}
	err = errors.Join(err, r.refs.close())
	if r.overlay != nil {
		err = errors.Join(err, r.overlay.close())
	}
	if r.records != nil {
		err = errors.Join(err, r.records.close())
	}
	if r.images != nil {
		err = errors.Join(err, r.images.close())
	}
	if r.data != nil {
		err = errors.Join(err, r.data.close())
	}
	if closer, ok := r.opener.(io.Closer); ok {
		err = errors.Join(err, closer.Close())
	}
	if r.lock != nil {
		err = errors.Join(err, r.lock.Close())
	}
	return err
}
