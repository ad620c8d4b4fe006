package storage

// LiftLimits exempts the pages that the transaction changes or reads from now on from the limits
// on its memory. It is for changes that can be neither refused
// nor split. It lasts until RestoreLimits, or until the transaction ends.
func (tx *WriteTx) LiftLimits() {
	w := tx.w
	w.exemption.begin(w.tableBytes)
	w.frames.exemption.begin(w.frames.extraBytes())
}

// RestoreLimits ends the effect of LiftLimits. The exempt pages do not count against later changes.
func (tx *WriteTx) RestoreLimits() {
	w := tx.w
	w.exemption.end(w.tableBytes)
	w.frames.exemption.end(w.frames.extraBytes())
}

// PageBytes returns the size of the pages that the transaction has changed or has read into memory.
func (tx *WriteTx) PageBytes() int64 {
	return tx.ChangedBytes() + tx.w.frames.bytes + tx.w.frames.weak.bytes
}

// TxBytesMax returns the size of the pages that one write transaction can both read and change.
func (e *Env) TxBytesMax() int64 {
	if e.opts.NoMmap {
		return min(e.opts.MaxUnflushedBytes, e.opts.TxPageBytesMax)
	}
	return e.opts.MaxUnflushedBytes
}

// A limitExemption tracks the part of a transaction's memory that does not count against a limit.
type limitExemption struct {
	isActive   bool
	startBytes int64 // the usage at the last call of begin
	bytes      int64 // the total growth of the usage between calls of begin and end
}

func (x *limitExemption) begin(usedBytes int64) {
	x.isActive = true
	x.startBytes = usedBytes
}

func (x *limitExemption) end(usedBytes int64) {
	x.isActive = false
	x.bytes += max(usedBytes-x.startBytes, 0)
}

// exceeds reports whether the part of usedBytes that is not exempt is above the limit.
func (x *limitExemption) exceeds(usedBytes, limitBytes int64) bool {
	return !x.isActive && usedBytes-x.bytes > limitBytes
}
