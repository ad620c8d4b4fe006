package salvage

import (
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// exporter writes the winning rows to the two output files.
type exporter struct {
	run       *run
	find      *finder
	contents  contents
	parser    jsondoc.Parser
	documents output
	deleted   output
}

// export writes everything that was recovered. The second pass writes the documents. Their
// extensions are then read from the locations that the first pass has recorded.
func (r *run) export() error {
	e := &exporter{run: r, find: r.newFinder()}
	e.contents = contents{chunks: &r.marks.chunks, find: e.find, tell: func(readBytes int) {
		r.doneBytes += int64(readBytes)
		r.opts.Progress(r.doneBytes, r.totalBytes)
	}}
	r.totalBytes += 2 * r.marks.chunkBytes
	e.documents = output{fs: r.opts.FS, name: path.Join(r.opts.Out, DocumentsName), live: true}
	e.deleted = output{fs: r.opts.FS, name: path.Join(r.opts.Out, PossiblyDeletedName)}
	for _, step := range []func() error{e.contents.prove, e.walk, e.belongings, e.revisions, e.attachments} {
		if err := step(); err != nil {
			e.documents.abandon()
			e.deleted.abandon()
			return err
		}
	}
	return e.close()
}

// writeDocuments is the second pass over the pages.
func (e *exporter) walk() error {
	s := e.run.newScan(newReport(e.run.opts), e.take)
	if err := s.run(); err != nil {
		return err
	}
	if s.ordinal != e.run.rows {
		return &ChangedError{Dir: e.run.opts.Dir}
	}
	return nil
}

// outputOf returns the file for a row with the given disposition, or nil if the row is not written.
func (e *exporter) outputOf(v verdict) *output {
	switch v {
	case document, inConflict:
		return &e.documents
	case possiblyDeleted:
		return &e.deleted
	case superseded:
	}
	return nil
}

// writeRow writes a document or conflicting version, unless it is superseded.
func (e *exporter) take(f found) error {
	r := e.run
	if f.ordinal >= r.rows {
		return &ChangedError{Dir: r.opts.Dir}
	}
	to := e.outputOf(r.verdicts.of(f.ordinal))
	if to == nil {
		if f.row.Kind() == docrow.DocumentKind {
			r.report.Rows.Superseded++
		}
		return nil
	}
	if f.row.Kind() == docrow.TombstoneKind {
		return &ChangedError{Dir: r.opts.Dir}
	}
	d := docrow.Decode(f.row)
	if r.verdicts.of(f.ordinal) == inConflict {
		return e.version(&d, f.page)
	}
	if why := e.body(&d); why != "" {
		r.report.damagedValue(ValueDamage{ID: d.ID, Verified: true, Page: f.page, Reason: why})
		return nil
	}
	if f.use == unknown && to.live {
		r.report.Rows.Uncertain++
	}
	e.wantContents(&d, f.page, to)
	return to.add(dump.Documents, d.AppendJSON)
}

// writeConflictVersion writes a version of a document in conflict.
func (e *exporter) version(d *docrow.Document, at page.No) error {
	v := docrow.Version{Document: *d, Deleted: len(d.Data) == 0}
	if !v.Deleted {
		if why := e.body(&v.Document); why != "" {
			e.run.report.damagedValue(ValueDamage{ID: d.ID, Verified: true, Page: at, Reason: "a version in conflict: " + why})
			return nil
		}
	}
	return e.documents.add(dump.Conflicts, v.AppendJSON)
}

// wantContents marks the contents of d's attachments for the file that d goes to. It reports lost
// contents, unless d is possibly deleted.
func (e *exporter) wantContents(d *docrow.Document, at page.No, to *output) {
	by := byDeleted
	if to.live {
		by = byDocuments
	}
	for _, a := range e.contents.want(d, by) {
		if !to.live {
			continue
		}
		what := "its"
		if d.Flags&docrow.Revision != 0 {
			what = "a revision's"
		}
		e.run.report.damagedValue(ValueDamage{ID: d.ID, Verified: true, Page: at, Reason: fmt.Sprintf("%s attachment %q is lost: its content is not there as a whole", what, a.Name)})
	}
}

// checkBody decompresses the body of d if necessary, validates it and stores it in d.Data. It
// returns a description of the problem, or "".
func (e *exporter) body(d *docrow.Document) string {
	plain, err := e.run.dictionaries.open(d.Data)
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
// import preserves the order of the file.
func (e *exporter) revisions() error {
	var last mark
	return e.run.marks.revisions.each(func(m *mark) error {
		if m.sameThing(&last) {
			return nil // a duplicate
		}
		last = *m
		r, err := e.find.row(m)
		if err != nil {
			return err
		}
		d := docrow.Decode(r)
		if why := e.body(&d); why != "" {
			e.run.report.damagedValue(ValueDamage{ID: d.ID, Verified: true, Page: m.page, Reason: "a revision: " + why})
			return nil
		}
		to := &e.documents
		if m.unused() {
			to = &e.deleted
		}
		e.wantContents(&d, m.page, to)
		return to.add(dump.RevisionDocuments, d.AppendJSON)
	})
}

// writeAttachments writes the contents that the written documents and revisions refer to.
func (e *exporter) attachments() error {
	if n := e.contents.left; n > 0 {
		e.run.report.note("%d contents of attachments were left out: no more than %d can be remembered", n, contentsMax)
	}
	return e.contents.write(map[wanted]*output{byDocuments: &e.documents, byDeleted: &e.deleted})
}

// close finishes both files.
func (e *exporter) close() (err error) {
	report := e.run.report
	report.Documents, err = e.documents.close()
	if err != nil {
		e.deleted.abandon()
		return err
	}
	report.Deleted, err = e.deleted.close()
	return err
}
