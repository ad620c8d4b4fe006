package page

// Scope is an optional interface for page readers that hold memory for the pages they return, such
// as a reader that decrypts each page into a buffer. A traversal calls Mark when it starts and
// Release when it is done, to release the pages that it visited.
type Scope interface {
	// Mark returns a token that represents the pages held at this point.
	Mark() int
	// Release releases the pages obtained since the call to Mark that returned mark, which
	// invalidates their bytes. Marks must be released in reverse order.
	Release(mark int)
}

// WithScope calls fn. If reader is a Scope, it then releases the pages that fn obtained from it.
func WithScope(reader any, fn func()) {
	if s, ok := reader.(Scope); ok {
		defer s.Release(s.Mark())
	}
	fn()
}
