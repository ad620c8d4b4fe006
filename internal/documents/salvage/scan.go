package salvage

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// scan is one pass over all pages in ascending order, taking each from the data file or the
// overlay. Two passes over the same files find the same rows in the same order, so a row's ordinal
// identifies it across passes.
type scan struct {
	data         *blockFile // nil if the data file is missing
	overlay      *overlay
	opener       Opener        // nil unless encrypted
	images       *pageImages   // spare copies of encrypted pages, for repairing torn writes; nil unless encrypted
	dictionaries *dictionaries // receives the dictionaries found in the pages
	// syncedTx is the transaction up to which the data file is known to be complete. A page image
	// whose flush is not later than syncedTx may be left over from an old flush, and may therefore
	// be older than the damaged page for which it is used.
	syncedTx uint64
	report   *Report // receives the counts of pages and rows, and the damage
	nextPage page.No // pages from this number on were never used; 0 if unknown
	// No journal record after this transaction is missing, so overlay pages written by it or later
	// are current.
	gaplessFromTx uint64
	onRow         func(foundRow) error // receives documents, tombstones and conflicting versions
	refs          *rowRefs             // receives the extension rows; nil to ignore them
	progress      func(doneBytes int64)

	usage    usageTracker
	position page.No // the position that is being visited
	tx       uint64  // transaction of the page at that position
	// ordinal is the number of rows that were passed to onRow so far.
	ordinal      int64
	overflows    *overflowTracker
	newestTx     uint64 // the newest transaction of any page in use
	newestFileTx uint64 // the newest transaction of any valid page in the data file
	// runEnd is the number of the page after the last overflow run that was read. Until the scan
	// reaches it, each position is inside that run, unless the overlay has a page for the position.
	runEnd page.No
	runTx  uint64 // transaction of that run if it came from a journal, otherwise 0
	// damagedRunEnd is like runEnd, for a damaged run. It is computed from the unverified length in
	// the first page of that run.
	damagedRunEnd page.No
	overlayFrame  []byte // buffer for a page of the overlay
	frame         []byte // buffer for a decrypted page of the file
}

// foundRow is a row that a scan has found.
type foundRow struct {
	ordinal  int64 // index of the row within the scan
	page     page.No
	position page.No // position in the file, which differs from page if the page is misplaced
	row      *row.Row
	usage    pageUsage
}

// run visits all pages. It stops at the first error, which comes from the temporary file or from
// onRow.
func (s *scan) run() error {
	end := s.overlay.end()
	if s.data != nil {
		end = max(end, s.data.pageCount())
	}
	for no := page.No(0); no < end; no++ {
		if no%(windowBytes/page.SizeBytes) == 0 {
			s.progress(int64(no) * page.SizeBytes)
		}
		if err := s.visit(no); err != nil {
			return err
		}
	}
	s.reportTruncated(end)
	s.progress(int64(end) * page.SizeBytes)
	return nil
}

// visit handles the given position in the file. It uses the newer of the overlay's version and the
// data file's version, and falls back to a page image if the file's version is damaged.
//
// The chosen version counts as possibly outdated in three cases: it is an image from a flush up to
// syncedTx; it comes from the overlay and precedes a gap in the journals; or a journal record has
// changed the page later, but the result of that change could not be verified.
func (s *scan) visit(no page.No) error {
	s.position = no
	data, err := s.overlay.load(no, &s.overlayFrame)
	if err != nil {
		return err
	}
	if data != nil && (page.Number(data) != no || page.RunLen(data)*page.SizeBytes != len(data)) {
		data = nil // the hash matches, but no version of Rookery writes such a page
	}
	if data == nil && no < s.runEnd {
		return s.visitInsideRun(no)
	}
	stored, readErr := s.readFromFile(no)
	imageTx := uint64(0)
	if readErr != nil && s.images != nil {
		if image, tx, ok := s.images.load(s.opener, no, &s.frame); ok {
			stored, imageTx, readErr = image, tx, nil
		}
	}
	useStored := readErr == nil
	if useStored {
		s.newestFileTx = max(s.newestFileTx, page.Tx(stored))
	}
	if data == nil || useStored && page.Tx(stored) >= page.Tx(data) {
		if data = stored; !useStored {
			return s.handleDamaged(no, readErr)
		}
	} else {
		useStored = false
	}
	staleImage := imageTx > 0 && useStored && imageTx <= s.syncedTx
	return s.handleValid(no, data, staleImage || !useStored && page.Tx(data) < s.gaplessFromTx || page.Tx(data) < s.overlay.lastChangeTx(no))
}

// visitInsideRun handles a position inside a run that was already read. If the run came from the
// data file, the position holds nothing else. If the run came from a journal and later records are
// lost, the file may hold a newer page at that position.
func (s *scan) visitInsideRun(no page.No) error {
	if s.runTx == 0 || s.data == nil || no >= s.data.pageCount() {
		return nil
	}
	if stored, err := s.readFromFile(no); err == nil && page.Tx(stored) > s.runTx {
		return s.handleValid(no, stored, false)
	}
	return nil
}

// These are the reasons for a damaged page, in addition to the errors of package page.
var (
	errBlank     = errors.New("all zeros")
	errTruncated = errors.New("cut off")
)

// readFromFile returns the page or run with the given number from the data file, verified and
// decrypted, or the reason why it is unusable.
func (s *scan) readFromFile(no page.No) ([]byte, error) {
	if s.data == nil || no >= s.data.pageCount() {
		return nil, errTruncated
	}
	p, err := s.data.readPage(no)
	if err != nil {
		return nil, err
	}
	if page.Number(p) != no {
		if isBlank(p) {
			return nil, errBlank
		}
		return nil, &page.ChecksumError{No: no, Want: uint64(no), Got: uint64(page.Number(p)), Reason: page.WrongNumber}
	}
	return s.verify(no, no)
}

// verify reads the page or run at the given position, and verifies or decrypts it as the page with
// the number claimedNo. The two numbers differ only for a misplaced page.
func (s *scan) verify(position, claimedNo page.No) ([]byte, error) {
	run, err := s.data.readPage(position)
	if err != nil {
		return nil, err
	}
	if page.OverflowBytes(run) > page.OverflowBytesMax {
		return nil, &page.ChecksumError{No: position, Reason: page.BadSize}
	}
	if n := page.RunLen(run); n > 1 {
		if page.No(n) > s.data.pageCount()-position {
			return nil, errTruncated
		}
		if run, err = s.data.readRun(position, n); err != nil {
			return nil, err
		}
	}
	if s.opener == nil {
		return run, page.Verify(run, claimedNo)
	}
	if cap(s.frame) < len(run) {
		s.frame = make([]byte, len(run))
	}
	plaintext := s.frame[:len(run)]
	return plaintext, s.opener.OpenPage(plaintext, run, claimedNo)
}

func isBlank(p []byte) bool {
	for _, b := range p {
		if b != 0 {
			return false
		}
	}
	return true
}

// handleValid handles a verified page or run. outdated is true if a newer version may have existed.
func (s *scan) handleValid(no page.No, data []byte, outdated bool) error {
	usage := s.usage.classify(no, data)
	s.tx = page.Tx(data)
	pages := page.No(len(data) / page.SizeBytes)
	if pages > 1 {
		s.markRunCovered(no, pages, data)
		if s.isOverwritten(no, data) {
			usage = unused
		}
	}
	switch {
	case usage == unused:
		s.report.Pages.Unused += int64(pages)
	case outdated:
		usage = usageUnknown
		s.reportOutdated(no, pages)
	}
	if usage != unused {
		s.newestTx = max(s.newestTx, page.Tx(data))
		s.usage.observe(no, data)
		s.report.Pages.Sound[page.KindOf(data).String()] += int64(pages)
	}
	switch page.KindOf(data) {
	case page.SectionData:
		return s.scanDataPage(no, data, usage)
	case page.Overflow:
		return s.scanOverflow(no, data, usage)
	default: // holds no rows
		return nil
	}
}

// reportOutdated reports a page or run that had, or may have had, a newer version.
func (s *scan) reportOutdated(no, pages page.No) {
	s.report.Journals.Outdated += int(pages)
	for i := range pages {
		s.report.addDamagedPage(no+i, "possibly outdated: its newest version is lost")
	}
}

// markRunCovered records that the given pages belong to one run, and need no separate visit.
func (s *scan) markRunCovered(no, pages page.No, run []byte) {
	if no+pages <= s.runEnd {
		return
	}
	s.runEnd, s.runTx = no+pages, 0
	if s.overlay.versions[no] != nil {
		s.runTx = page.Tx(run)
	}
}

// isOverwritten reports whether the overlay has a newer version of some page inside the run, which
// makes the run obsolete.
func (s *scan) isOverwritten(no page.No, run []byte) bool {
	inner, ok := s.overlay.firstPageFrom(no + 1)
	end := no + page.No(len(run)/page.SizeBytes)
	for ; ok && inner < end; inner, ok = s.overlay.firstPageFrom(inner + 1) {
		if s.overlay.lastChangeTx(inner) > page.Tx(run) {
			return true
		}
	}
	return false
}

// handleDamaged handles a page that failed verification.
func (s *scan) handleDamaged(no page.No, cause error) error {
	if misplaced, err := s.handleMisplaced(no, cause); misplaced || err != nil {
		return err
	}
	usage := s.usage.classify(no, nil)
	if usage == usageUnknown && errors.Is(cause, errBlank) && s.nextPage > 0 && no >= s.nextPage {
		usage = unused
	}
	if usage == unused {
		s.report.Pages.Unused++
		return nil
	}
	reason := damageReason(cause)
	if no < s.damagedRunEnd {
		reason = "part of a damaged run"
	}
	s.report.addDamagedPage(no, reason)
	s.recordDamagedRun(no)
	return nil
}

// damageReason returns the same text for all pages with the same kind of damage, so that the report
// can merge them into ranges.
func damageReason(cause error) string {
	if checksumErr, ok := errors.AsType[*page.ChecksumError](cause); ok {
		return checksumErr.Reason.String()
	}
	return cause.Error()
}

// recordDamagedRun checks whether the given damaged page looks like the first page of an overflow
// run. If so, it records the unverified information in that page: the length of the run and, unless
// the page is encrypted, the ID of the document in it.
func (s *scan) recordDamagedRun(no page.No) {
	if s.data == nil {
		return
	}
	p, err := s.data.readPage(no)
	if err != nil || len(p) < page.SizeBytes || page.Number(p) != no || page.KindOf(p) != page.Overflow ||
		page.OverflowBytes(p) > page.OverflowBytesMax {
		return
	}
	s.damagedRunEnd = max(s.damagedRunEnd, no+page.No(page.RunLen(p)))
	if id, ok := peekID(page.Payload(p)); ok && s.opener == nil {
		s.overflows.addDamaged(no, id)
	}
}

// handleMisplaced handles a misplaced page, which is valid but stored at the position of another
// page, and reports whether the page is of that kind. Such a page is genuine, but may not be the
// newest version of the page that it claims to be, so its rows are treated as rows in unused space.
func (s *scan) handleMisplaced(no page.No, cause error) (bool, error) {
	checksumErr, ok := errors.AsType[*page.ChecksumError](cause)
	if !ok || checksumErr.Reason != page.WrongNumber || checksumErr.Got == 0 || checksumErr.Got > pageNumberMax {
		return false, nil
	}
	data, err := s.verify(no, page.No(checksumErr.Got))
	if err != nil {
		return false, nil // not a valid page at all, which the caller reports
	}
	s.report.Pages.Misplaced++
	s.tx = page.Tx(data)
	if s.usage.classify(no, nil) == unused {
		s.report.Pages.Unused++
	} else {
		s.report.addDamagedPage(no, fmt.Sprintf("contains page %d instead", checksumErr.Got))
	}
	switch page.KindOf(data) {
	case page.SectionData:
		err = s.scanDataPage(page.No(checksumErr.Got), data, unused)
	case page.Overflow:
		err = s.scanOverflow(page.No(checksumErr.Got), data, unused)
	default: // holds no rows
	}
	return true, err
}

// reportTruncated reports the pages that are missing from a truncated file: the pages between the
// end of the scan and s.nextPage, unless they are known to be unused.
func (s *scan) reportTruncated(end page.No) {
	for no := max(end, s.runEnd); no < s.nextPage; no++ {
		if s.usage.classify(no, nil) != unused {
			s.report.addDamagedPage(no, errTruncated.Error())
		}
	}
}
