package transform

// HasFastPath reports whether the script can run without the engine.
func (t *Transformer) HasFastPath() bool { return t.fastPath != nil }
