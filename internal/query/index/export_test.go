package index

// DropCompoundsAfter calls dropCompoundsAfter. The indexing loop must be idle.
func (x *Index) DropCompoundsAfter(err error) bool { return x.dropCompoundsAfter(err) }
