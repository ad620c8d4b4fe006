package page

// Toucher is a reader of pages that can be told ahead which ones will be wanted.
type Toucher interface {
	// InMemory says whether pages lie in memory already, so that asking for one costs no copy of it.
	InMemory() bool
	// Touch asks memory for the first bytes of the pages and for the byte off in each, and waits for none before it has
	// asked for all. Pages that do not exist are left out. What it returns says nothing.
	Touch(at []Spot) (seen uint64)
}

// Spot is a byte in a page.
type Spot struct {
	Page No
	Off  int // below SizeBytes
}
