package salvage

import (
	"errors"
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// applyJournals replays the journals into the overlay.
//
// With a valid header and a complete data file, only the transactions after the header are needed.
// Otherwise all records that can be found are applied, including the old records in recycled
// journal files. That is safe, because each page change is verified by its hash, and a newer
// version in the data file takes precedence.
func (r *salvager) applyJournals() error {
	r.overlay = &overlay{
		base: r.basePage, versions: map[page.No]*pageVersion{}, max: r.opts.OverlayBytesMax,
		temp: tempFile{fs: r.opts.FS, name: path.Join(r.opts.Out, "pages.tmp")},
	}
	r.totalBytes = 2 * max(0, r.report.DataBytes)
	if r.dataFileOnly {
		return r.initDecryption()
	}
	records := r.findRecords()
	after := r.chooseRecords(records)
	if err := r.initDecryption(); err != nil {
		return err
	}
	if r.opts.IgnoreJournals {
		r.report.Journals.Ignored = true
		return nil
	}
	for _, ref := range orderRecords(records, r.env, after) {
		if err := r.applyRecord(ref, after); err != nil {
			return err
		}
	}
	r.overlay.finish()
	r.report.Journals.Pages = len(r.overlay.versions)
	return nil
}

// findRecords returns the locations of the valid records in all journal files.
func (r *salvager) findRecords() (all []recordRef) {
	var err error
	if r.records, err = listRecordFiles(r.opts.FS, path.Join(r.opts.Dir, journalsDir)); err != nil {
		r.reportJournalProblem("%v", err)
		r.records = &recordFiles{fs: r.opts.FS, openIndex: -1}
	}
	r.report.Journals.Files = len(r.records.names)
	for i, name := range r.records.names {
		found, read, err := r.records.scan(i)
		if err != nil {
			r.reportJournalProblem("journal %s cannot be read: %v", name, err)
		}
		all = append(all, found...)
		r.doneBytes += read
		r.totalBytes += read
		r.opts.Progress(r.doneBytes, r.totalBytes)
	}
	if r.records.newerVersion > 0 {
		r.reportJournalProblem("there are transactions of journal format %d, this version reads up to %d: salvage with the version that wrote them", r.records.newerVersion, journal.Version)
	}
	r.report.Journals.Records = len(all)
	return all
}

// chooseRecords returns the transaction after which records are applied. Without a header, it also
// chooses the environment ID from the records.
func (r *salvager) chooseRecords(records []recordRef) (after uint64) {
	if r.header == nil {
		env, others := mostFrequentEnv(records)
		r.env = env
		if others > 0 {
			r.reportJournalProblem("%d records are of other environments than the one with most of them", others)
		}
		return 0
	}
	whole := r.data != nil && r.data.pages() >= r.header.nextPage
	if whole {
		return r.header.tx
	}
	return 0
}

// applyRecord applies one record. A record that can no longer be read, or is malformed, is reported
// and skipped.
func (r *salvager) applyRecord(ref recordRef, after uint64) error {
	record, err := r.records.load(ref, r.opener)
	if err != nil {
		r.reportJournalProblem("transaction %d: %v", ref.tx, err)
		return nil
	}
	j := &r.report.Journals
	last := j.LastTransaction
	if j.Applied == 0 {
		j.FirstTransaction, last = ref.tx, after
	}
	if ref.tx != last+1 {
		r.gaps, r.gaplessFromTx = append(r.gaps, gap{first: last + 1, last: ref.tx - 1}), ref.tx-1
	}
	j.LastTransaction = ref.tx
	j.Applied++
	r.nextPage = max(r.nextPage, page.No(ref.nextPage))
	err = r.overlay.apply(record)
	if _, malformed := errors.AsType[*journal.DecodeError](err); malformed {
		r.reportJournalProblem("transaction %d: %v", ref.tx, err)
		return nil
	}
	return err
}

// gap is a range of transactions whose records are lost.
type gap struct{ first, last uint64 }

// reportGaps reports the missing transactions that matter: the ones after the header or, without a
// header, after fileTx, the newest transaction in the data file. Earlier gaps are normal, because
// journal files are recycled.
func (r *salvager) reportGaps(fileTx uint64) {
	known := fileTx
	if r.header != nil {
		known = r.header.tx
	}
	for _, g := range r.gaps {
		if g.last > known {
			r.reportJournalProblem("transactions %d to %d are missing", max(g.first, known+1), g.last)
		}
	}
}

func (r *salvager) reportJournalProblem(format string, args ...any) {
	r.report.Journals.Problems = append(r.report.Journals.Problems, fmt.Sprintf(format, args...))
}

// basePage is the overlay's baseFunc. For an encrypted page that is damaged, it falls back to the
// page images.
func (r *salvager) basePage(no page.No, dst []byte) (valid bool) {
	clear(dst)
	if r.data == nil || no >= r.data.pages() {
		return false
	}
	src, err := r.data.run(no, len(dst)/page.SizeBytes)
	fits := err == nil && len(src) == len(dst) && page.RunLen(src)*page.SizeBytes == len(dst)
	if r.opener != nil {
		if valid = fits && r.opener.OpenPage(dst, src, no) == nil; !valid {
			clear(dst)
			_, valid = r.images.open(r.opener, dst, no)
		}
		return valid
	}
	copy(dst, src)
	return fits && page.Verify(dst, no) == nil
}
