package salvage

import (
	"errors"
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// applyJournals replays the journals into the overlay. Before that, it sets up decryption, which
// needs the environment ID: without a valid header, only the records reveal that ID. It also starts
// the progress total at twice the size of the data file, which will be scanned twice.
//
// With a valid header and a complete data file, only the transactions after the header are needed.
// Otherwise all records that can be found are applied, including the old records in recycled
// journal files. That is safe, because each page change is verified by its hash, and a newer
// version in the data file takes precedence.
func (sa *salvager) applyJournals() error {
	sa.overlay = &overlay{
		base: sa.basePage, versions: map[page.No]*pageVersion{}, memoryBytesMax: sa.opts.OverlayBytesMax,
		temp: tempFile{fs: sa.opts.FS, name: path.Join(sa.opts.Out, "pages.tmp")},
	}
	sa.totalBytes = 2 * max(0, sa.report.DataBytes)
	if sa.dataFileOnly {
		return sa.initDecryption()
	}
	records := sa.findRecords()
	afterTx := sa.chooseReplayStart(records)
	if err := sa.initDecryption(); err != nil {
		return err
	}
	if sa.opts.IgnoreJournals {
		sa.report.Journals.Ignored = true
		return nil
	}
	for _, ref := range orderRecords(records, sa.env, afterTx) {
		if err := sa.applyRecord(ref, afterTx); err != nil {
			return err
		}
	}
	sa.overlay.finish()
	sa.report.Journals.Pages = len(sa.overlay.versions)
	return nil
}

// findRecords returns the locations of the valid records in all journal files.
func (sa *salvager) findRecords() (all []recordRef) {
	var err error
	if sa.records, err = listRecordFiles(sa.opts.FS, path.Join(sa.opts.Dir, journalsDir)); err != nil {
		sa.reportJournalProblem("%v", err)
		sa.records = &recordFiles{fs: sa.opts.FS, currentIndex: -1}
	}
	sa.report.Journals.Files = len(sa.records.names)
	for i, name := range sa.records.names {
		found, readBytes, err := sa.records.scan(i)
		if err != nil {
			sa.reportJournalProblem("journal %s cannot be read: %v", name, err)
		}
		all = append(all, found...)
		sa.doneBytes += readBytes
		sa.totalBytes += readBytes
		sa.opts.Progress(sa.doneBytes, sa.totalBytes)
	}
	if sa.records.newerVersion > 0 {
		sa.reportJournalProblem("found transactions in journal format %d, but this version reads up to %d: salvage with the version that wrote them",
			sa.records.newerVersion, journal.Version)
	}
	sa.report.Journals.Records = len(all)
	return all
}

// chooseReplayStart returns the transaction after which records are applied, or 0 to apply all of
// them. Without a header, it also chooses the environment ID from the records.
func (sa *salvager) chooseReplayStart(records []recordRef) (afterTx uint64) {
	if sa.header == nil {
		env, others := mostFrequentEnv(records)
		sa.env = env
		if others > 0 {
			sa.reportJournalProblem("%d records belong to a different environment than the majority", others)
		}
		return 0
	}
	complete := sa.data != nil && sa.data.pageCount() >= sa.header.nextPage
	if complete {
		return sa.header.tx
	}
	return 0
}

// applyRecord applies one record. A record that can no longer be read, or is malformed, is reported
// and skipped. If transactions are missing between the previous record and this one, or between
// afterTx and the first record, applyRecord adds them to sa.gaps.
func (sa *salvager) applyRecord(ref recordRef, afterTx uint64) error {
	record, err := sa.records.load(ref, sa.opener)
	if err != nil {
		sa.reportJournalProblem("transaction %d: %v", ref.tx, err)
		return nil
	}
	report := &sa.report.Journals
	last := report.LastTransaction
	if report.Applied == 0 {
		report.FirstTransaction, last = ref.tx, afterTx
	}
	if ref.tx != last+1 {
		sa.gaps, sa.gaplessFromTx = append(sa.gaps, gap{first: last + 1, last: ref.tx - 1}), ref.tx-1
	}
	report.LastTransaction = ref.tx
	report.Applied++
	sa.nextPage = max(sa.nextPage, page.No(ref.nextPage))
	err = sa.overlay.apply(record)
	if _, malformed := errors.AsType[*journal.DecodeError](err); malformed {
		sa.reportJournalProblem("transaction %d: %v", ref.tx, err)
		return nil
	}
	return err
}

// gap is a range of transactions whose records are lost.
type gap struct{ first, last uint64 }

// reportGaps reports the missing transactions that come after the header's transaction or, without
// a header, after newestFileTx, the newest transaction in the data file. Earlier gaps are normal,
// because journal files are recycled.
func (sa *salvager) reportGaps(fileTx uint64) {
	coveredTx := fileTx
	if sa.header != nil {
		coveredTx = sa.header.tx
	}
	for _, g := range sa.gaps {
		if g.last > coveredTx {
			sa.reportJournalProblem("transactions %d to %d are missing", max(g.first, coveredTx+1), g.last)
		}
	}
}

func (sa *salvager) reportJournalProblem(format string, args ...any) {
	sa.report.Journals.Problems = append(sa.report.Journals.Problems, fmt.Sprintf(format, args...))
}

// basePage fills dst with the page or run with the given number from the data file, and reports
// whether it is valid. The overlay applies the journals' changes to that content. For an encrypted
// page that is damaged, basePage falls back to the page images (images.go).
func (sa *salvager) basePage(no page.No, dst []byte) (valid bool) {
	clear(dst)
	if sa.data == nil || no >= sa.data.pageCount() {
		return false
	}
	src, err := sa.data.readRun(no, len(dst)/page.SizeBytes)
	fits := err == nil && len(src) == len(dst) && page.RunLen(src)*page.SizeBytes == len(dst)
	if sa.opener != nil {
		if valid = fits && sa.opener.OpenPage(dst, src, no) == nil; !valid {
			clear(dst)
			_, valid = sa.images.decrypt(sa.opener, dst, no)
		}
		return valid
	}
	copy(dst, src)
	return fits && page.Verify(dst, no) == nil
}
