package transfer

// SetBatchSize makes an import write n items per transaction, so that small files need several.
func (o *ImportOptions) SetBatchSize(n int) { o.batchSize = n }
