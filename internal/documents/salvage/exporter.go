package salvage

import (
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// exporter writes the recovered documents and their extensions to two output files, one for live
// documents and one for possibly deleted ones.
type exporter struct {
	salvager  *salvager
	finder    *rowFinder
	contents  contentIndex
	parser    jsondoc.Parser
	documents output
	deleted   output
}

// export writes everything that was recovered. The second pass writes the documents. Their
// extensions are then read from the locations that the first pass has recorded. Attachment chunks
// count twice towards the progress total, because they are read once to be hashed and once to be
// written.
func (sa *salvager) export() error {
	e := &exporter{salvager: sa, finder: sa.newFinder()}
	e.contents = contentIndex{chunks: &sa.refs.chunks, finder: e.finder, progress: func(readBytes int) {
		sa.doneBytes += int64(readBytes)
		sa.opts.Progress(sa.doneBytes, sa.totalBytes)
	}}
	sa.totalBytes += 2 * sa.refs.chunkBytes
	e.documents = output{fs: sa.opts.FS, name: path.Join(sa.opts.Out, DocumentsName), live: true}
	e.deleted = output{fs: sa.opts.FS, name: path.Join(sa.opts.Out, PossiblyDeletedName)}
	for _, step := range []func() error{e.contents.hashAll, e.writeDocuments, e.writeExtensions, e.writeRevisions, e.writeAttachments} {
		if err := step(); err != nil {
			e.documents.abandon()
			e.deleted.abandon()
			return err
		}
	}
	return e.close()
}

// writeDocuments is the second pass over the pages. It discards the scan's report, because the
// first pass has already counted the same pages and rows. If it finds a different number of rows
// than the first pass, the source has changed.
func (e *exporter) writeDocuments() error {
	s := e.salvager.newScan(newReport(e.salvager.opts), e.writeRow)
	if err := s.run(); err != nil {
		return err
	}
	if s.ordinal != e.salvager.rowCount {
		return &SourceChangedError{Dir: e.salvager.opts.Dir}
	}
	return nil
}

// selectOutput returns the file for a row, or nil if the row is not written. disp is what the first
// pass has decided about the row, after comparing all versions of its document.
func (e *exporter) selectOutput(disp disposition) *output {
	switch disp {
	case liveDocument, inConflict:
		return &e.documents
	case possiblyDeleted:
		return &e.deleted
	case superseded:
	}
	return nil
}

// writeRow writes a document or conflicting version, unless it is superseded. The first pass marks
// every tombstone as superseded, so a tombstone with another disposition shows that the source has
// changed, as does a row beyond the first pass's count.
func (e *exporter) writeRow(f foundRow) error {
	sa := e.salvager
	if f.ordinal >= sa.rowCount {
		return &SourceChangedError{Dir: sa.opts.Dir}
	}
	out := e.selectOutput(sa.dispositions.get(f.ordinal))
	if out == nil {
		if f.row.Kind() == docrow.DocumentKind {
			sa.report.Rows.Superseded++
		}
		return nil
	}
	if f.row.Kind() == docrow.TombstoneKind {
		return &SourceChangedError{Dir: sa.opts.Dir}
	}
	d := docrow.Decode(f.row)
	if sa.dispositions.get(f.ordinal) == inConflict {
		return e.writeConflictVersion(&d, f.page)
	}
	if reason := e.decodeBody(&d); reason != "" {
		sa.report.addDamagedValue(ValueDamage{ID: d.ID, Verified: true, Page: f.page, Reason: reason})
		return nil
	}
	if f.usage == usageUnknown && out.live {
		sa.report.Rows.Uncertain++
	}
	e.markContentsWanted(&d, f.page, out)
	return out.add(dump.Documents, d.AppendJSON)
}

// writeConflictVersion writes a version of a document in conflict.
func (e *exporter) writeConflictVersion(d *docrow.Document, pageNo page.No) error {
	v := docrow.Version{Document: *d, Deleted: len(d.Data) == 0}
	if !v.Deleted {
		if reason := e.decodeBody(&v.Document); reason != "" {
			e.salvager.report.addDamagedValue(ValueDamage{ID: d.ID, Verified: true, Page: pageNo, Reason: "a conflicting version: " + reason})
			return nil
		}
	}
	return e.documents.add(dump.Conflicts, v.AppendJSON)
}

// markContentsWanted marks the contents of d's attachments for the file that d goes to. It adds
// each lost content to the report, unless d is possibly deleted.
func (e *exporter) markContentsWanted(d *docrow.Document, pageNo page.No, out *output) {
	set := deletedOutput
	if out.live {
		set = documentsOutput
	}
	for _, a := range e.contents.markWanted(d, set) {
		if !out.live {
			continue
		}
		possessive := "its"
		if d.Flags&docrow.Revision != 0 {
			possessive = "a revision's"
		}
		e.salvager.report.addDamagedValue(ValueDamage{
			ID: d.ID, Verified: true, Page: pageNo,
			Reason: fmt.Sprintf("%s attachment %q is lost: its content is missing or incomplete", possessive, a.Name),
		})
	}
}

// decodeBody decompresses the body of d if necessary, validates it and stores it in d.Data. It
// returns a description of the problem, or "".
func (e *exporter) decodeBody(d *docrow.Document) string {
	plain, err := e.salvager.dictionaries.decompress(d.Data)
	if err != nil {
		return err.Error()
	}
	body, err := e.parser.Check(plain)
	if err != nil {
		return err.Error()
	}
	d.Data = body
	return docrow.BodyProblem(body)
}

// writeRevisions writes the revisions of all documents in the order of their creation, because an
// import preserves the order of the file. A revision that was found only in unused space goes to
// the file of possibly deleted documents.
func (e *exporter) writeRevisions() error {
	var last rowRef
	return e.salvager.refs.revisions.forEach(func(ref *rowRef) error {
		if ref.samePart(&last) {
			return nil // another copy of the previous revision
		}
		last = *ref
		r, err := e.finder.readRow(ref)
		if err != nil {
			return err
		}
		d := docrow.Decode(r)
		if reason := e.decodeBody(&d); reason != "" {
			e.salvager.report.addDamagedValue(ValueDamage{ID: d.ID, Verified: true, Page: ref.page, Reason: "a revision: " + reason})
			return nil
		}
		out := &e.documents
		if ref.unused() {
			out = &e.deleted
		}
		e.markContentsWanted(&d, ref.page, out)
		return out.add(dump.RevisionDocuments, d.AppendJSON)
	})
}

// writeAttachments writes the contents that the written documents and revisions refer to.
func (e *exporter) writeAttachments() error {
	if n := e.contents.omitted; n > 0 {
		e.salvager.report.note("%d attachment contents were skipped: at most %d can be tracked", n, contentsMax)
	}
	return e.contents.write(map[outputSet]*output{documentsOutput: &e.documents, deletedOutput: &e.deleted})
}

// close finishes both files.
func (e *exporter) close() (err error) {
	report := e.salvager.report
	report.Documents, err = e.documents.close()
	if err != nil {
		e.deleted.abandon()
		return err
	}
	report.Deleted, err = e.deleted.close()
	return err
}
