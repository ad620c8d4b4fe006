package index

// DropCompoundsAfter calls dropCompoundsAfter. The indexing loop must be idle.
func (x *Index) DropCompoundsAfter(err error) bool { return x.dropCompoundsAfter(err) }

// FlushCount returns the number of flushes of the index's environment.
func (x *Index) FlushCount() uint64 { return x.env.Stats().Flushes }
