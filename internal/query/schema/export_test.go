package schema

// Read returns how many documents were looked at for a field.
func (p *Presence) Read(collection, path string) int64 {
	return p.proofOf(place{collection, path}).read
}
