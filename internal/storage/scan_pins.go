package storage

// ScanPins tracks the pages that one scan pins, so that the scan can read more than
// Options.TxPageBytesMax from a single snapshot. Between two rows, the scan checks Full, closes its
// cursors, calls Release, and resumes from a key.
//
// Unlike ReadTx.ReleasePages, Release leaves the pages alone that were pinned before the scan
// began, so the scan's callers may keep what they read earlier. A nil *ScanPins is never full.
type ScanPins struct {
	// OnRelease, if not nil, is called before pages are released. It must drop all references to
	// data that was read since the scan began.
	OnRelease func()

	frames    *frameCache
	mark      int   // see frameCache.mark
	fullBytes int64 // the transaction's pinned bytes at which Full reports true
}

// NewScanPins starts to track the pages that tx pins. It returns nil if the file is mapped, or if
// tx is a write transaction.
func NewScanPins(tx Tx) *ScanPins {
	read := tx.asReadTx()
	if read == nil || !read.env.opts.NoMmap {
		return nil
	}
	return &ScanPins{
		frames:    &read.frames,
		mark:      read.frames.mark(),
		fullBytes: read.PinnedBytes() + read.env.opts.TxPageBytesMax/scanPinnedDivisor,
	}
}

func (tx *ReadTx) asReadTx() *ReadTx { return tx }
func (*WriteTx) asReadTx() *ReadTx   { return nil }

// Full reports whether the scan has pinned so many pages that it should call Release.
func (p *ScanPins) Full() bool { return p != nil && p.frames.pinnedBytes() > p.fullBytes }

// Release unpins the pages that were pinned since NewScanPins. It invalidates all byte slices and
// cursors that were obtained from the transaction since then. ReadTx.ReleasePages and ReadTx.Renew
// must not have been called in the meantime.
func (p *ScanPins) Release() {
	if p.OnRelease != nil {
		p.OnRelease()
	}
	p.frames.release(p.mark)
}

// ReleaseIfFull calls Release if Full reports true. It is for scans that have no open cursor.
func (p *ScanPins) ReleaseIfFull() {
	if p.Full() {
		p.Release()
	}
}
