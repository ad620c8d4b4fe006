package storage

import "errors"

// ReportCorruption fails the environment of tx, because the caller has found corruption in what it has
// read. It returns err.
func ReportCorruption(tx Tx, err error) error {
	if _, isReported := errors.AsType[*CorruptError](err); isReported {
		return err
	}
	return tx.environment().failIfCorrupt(err)
}

// VerifyOnce calls verify for a value with the given checksum, unless that is the last value for which
// it has succeeded in tx. It spares a transaction that keeps reading one large value.
func VerifyOnce(tx Tx, checksum uint64, verify func() error) error {
	frames := tx.pageFrames()
	last := &frames.lastVerified
	if frames.skipsLargeRows || (checksum != 0 && last.Load() == checksum) {
		return nil
	}
	err := verify()
	if err == nil {
		last.Store(checksum)
	}
	return err
}

// SalvageRows lets tx read the intact rows of a damaged page, if the file is mapped. It must not run
// concurrently with other uses of tx.
func (tx *ReadTx) SalvageRows() { tx.frames.salvagesRows = true }

// SkipLargeRowChecks lets tx look at the small fields of large rows without reading and verifying the rest.
// Its results may then be wrong, so it is only for statistics. It must precede all other uses of tx.
func (tx *ReadTx) SkipLargeRowChecks() { tx.frames.skipsLargeRows = true }

func (tx *ReadTx) environment() *Env  { return tx.env }
func (tx *WriteTx) environment() *Env { return tx.w.env }

func (tx *ReadTx) pageFrames() *frameCache  { return &tx.frames }
func (tx *WriteTx) pageFrames() *frameCache { return &tx.w.frames }

// begin prepares f for a transaction that reads from v.
func (f *frameCache) begin(e *Env, v *fileView) {
	f.evictionSampler.Advance()
	f.salvagesRows = false
	f.skipsLargeRows = false
	if f.lastVerified.Load() != 0 {
		f.lastVerified.Store(0)
	}
	v.expireTrust(e.opts.Now)
}
