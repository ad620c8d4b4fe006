package schema

// DocumentsRead returns the number of documents that have been examined for a field.
func (p *Presence) DocumentsRead(collection, path string) int64 {
	return p.getOrCreateFieldState(fieldKey{collection, path}).documentsRead
}
