package dump

// Compression returns how the file is compressed.
func (r *Reader) Compression() Compression { return r.input.compression }
