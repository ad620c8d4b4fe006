package transform

// HasFastPath reports whether the script can run without the engine.
func (t *Transformer) IsQuick() bool { return t.quick != nil }
