package transform

// IsQuick tells whether the script can do without the engine.
func (t *Transformer) IsQuick() bool { return t.quick != nil }
