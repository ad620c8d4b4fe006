package patch

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/jsonpatch"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Request describes a patch of one document.
type Request struct {
	ID string
	// Expected is the optimistic concurrency check on the document's change vector.
	Expected docstore.Expected
	// SkipMismatch selects what happens if the document does not match Expected: the patch ends
	// with the status Skipped instead of a *docstore.ConflictError.
	SkipMismatch bool

	Change Change
	// IfMissing, unless it is zero, is run on an empty document if the document does not exist.
	IfMissing Change
	// Create, unless it is nil, is stored unchanged if the document does not exist. It takes
	// precedence over IfMissing.
	Create jsondoc.Doc

	Values CompareExchangeReader // for cmpxchg(), which is unavailable if Values is nil
	// IgnoreStepLimit lifts the limit on script steps. The time limit still applies.
	IgnoreStepLimit bool
	Show            Show
}

// Change is a script or a JSON patch. The zero value means no change.
type Change struct {
	Script string      // JavaScript, run with the document as `this`
	Args   jsondoc.Doc // the value of the variable args in the script; nil means {}
	// Operations is a JSON patch, which is used instead of Script.
	Operations []jsonpatch.Operation
}

func (c *Change) isZero() bool { return c.Script == "" && c.Operations == nil }

func (c *Change) sizeBytes() int { return len(c.Script) + len(c.Args) }

// CompareExchangeReader gives access to the compare-exchange values of the database, which the
// cluster stores.
type CompareExchangeReader interface {
	// CompareExchange returns the object stored under key, or false if there is none.
	CompareExchange(key string) (jsondoc.Doc, bool, error)
}

// Show selects the documents that an Outcome includes.
type Show struct {
	Modified bool // the document after the patch
	Original bool // the document before the patch
}

// Status is the result of a patch. Its values are part of the client protocol.
type Status string

// The statuses.
const (
	Patched              Status = "Patched"
	Created              Status = "Created"
	NotModified          Status = "NotModified" // the script left the document unchanged, so it was not written
	DocumentDoesNotExist Status = "DocumentDoesNotExist"
	Skipped              Status = "Skipped"
)

// Outcome describes a patch that was applied (Plan.Apply), or only planned for a dry run
// (Plan.Outcome). It owns all of its memory.
type Outcome struct {
	Status       Status
	ID           string // the document's ID, in the letter case in which it is stored
	Collection   string // empty if the document does not exist
	ChangeVector string
	LastModified time.Time

	// Modified and Original are in the JSON form that clients read. Each is nil if it was not
	// requested or if there is no such document.
	Modified, Original []byte

	Output  []string // output lines of the script
	Actions []Action // the script's writes, apart from changes to `this`
}

// SizeBytes returns the size of the documents and the output in o.
func (o *Outcome) SizeBytes() int64 {
	n := len(o.Modified) + len(o.Original)
	for _, line := range o.Output {
		n += len(line)
	}
	return int64(n)
}

// Action is a call of a host function that writes.
type Action struct {
	Name string
	Args []jsondoc.Doc // an element is nil if the script passed the JavaScript value undefined
}

// SizeBytes returns the approximate size of the request.
func (r *Request) SizeBytes() int {
	return len(r.ID) + r.Change.sizeBytes() + r.IfMissing.sizeBytes() + len(r.Create)
}
