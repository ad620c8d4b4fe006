package schema

// DocumentsRead returns the number of documents that have been examined for a field.
func (p *Presence) Read(collection, path string) int64 {
	return p.proofOf(place{collection, path}).read
}
