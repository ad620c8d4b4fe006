package journal

// Stats describes the files of a log, and counts file operations since the log was opened.
type Stats struct {
	Files, Spares         int    // number of files in use, including the current one, and of files kept for reuse
	Bytes, SpareBytes     int64  // total size of the files in use, and of the spares
	NextBytes             int64  // size of the file prepared to follow the current one
	Recycled, Rotations   uint64 // number of spares reused, and of switches to a new file
	MadeBytes             int64  // bytes of zeros written to new files
	FirstNumber, LastUsed uint64 // numbers of the first and the last file in use
}

// Stats returns the log's statistics. It may be called at any time.
func (l *Log) Stats() Stats {
	p := l.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	s := Stats{Files: len(p.files), Spares: len(p.spares), Recycled: p.recycled, Rotations: p.rotations, MadeBytes: p.filledBytes}
	for _, f := range p.files {
		s.Bytes += f.SizeBytes
	}
	for _, f := range p.spares {
		s.SpareBytes += f.SizeBytes
	}
	if p.next != nil {
		s.NextBytes = p.next.SizeBytes
	}
	if len(p.files) > 0 {
		s.FirstNumber, s.LastUsed = p.files[0].Number, p.files[len(p.files)-1].Number
	}
	return s
}
