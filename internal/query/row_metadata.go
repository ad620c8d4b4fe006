package query

// IsWholeDocument reports whether AppendRow would append row as the stored document, with the
// output of AppendSearchMetadata added to its metadata. If so, the caller may stream a large
// document itself instead.
func (r *Result) IsWholeDocument(row *Row) bool {
	return row.RawJSON == nil && r.plan.selection == nil && row.IsDocument()
}

// AppendSearchMetadata appends the score and the spatial data as metadata properties, each preceded
// by a comma.
func (r *Row) AppendSearchMetadata(dst []byte) []byte { return r.appendSearchMetadata(dst) }
