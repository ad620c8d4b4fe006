package transfer

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Outcomes counts the written documents that were not new.
type Outcomes struct {
	ReplacedCount  int64 `json:",omitempty"` // replaced a different document with the same ID
	UnchangedCount int64 `json:",omitempty"` // already existed, and were left unchanged
	DuplicateCount int64 `json:",omitempty"` // had the same ID as an earlier document of the file
}

// outcomeCounter counts the outcomes of imported documents. It is owned by the committer.
type outcomeCounter struct {
	Outcomes
	// replacedInOtherCollection counts the documents that replaced a document in another
	// collection, and noCollection the documents without a collection.
	replacedInOtherCollection, noCollection int64
	// firstDuplicate and firstInOtherCollection give the ID and line of the first such document,
	// for the warnings.
	firstDuplicate         string
	firstInOtherCollection string
	// overwritten counts the duplicates that differ from the document that they replaced.
	overwritten      int64
	firstOverwritten string
	// sharedKeys counts the documents that have their entry.fallbackID.
	sharedKeys     int64
	firstSharedKey string
}

const overwrittenPrefix = "documents replaced by a later, different one with the same ID"

// omissions returns the entries for Report.LeftOut.
func (o *outcomeCounter) omissions() []string {
	if o.overwritten == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s: %d, the first by %s; to keep both, use another ID field or prefix",
		overwrittenPrefix, o.overwritten, o.firstOverwritten)}
}

// count counts the outcome of one written document. cmd.Found says what the database had under the
// document's ID: the same document (FoundSame), another version of it (FoundOtherVersion), or a
// document in another collection (FoundInOtherCollection).
func (o *outcomeCounter) count(e *entry, cmd *database.Restore) {
	if e.noCollection {
		o.noCollection++
	}
	if e.hasSharedKey {
		o.sharedKeys++
		o.firstSharedKey = cmp.Or(o.firstSharedKey, e.id)
	}
	if e.overwrites {
		if o.overwritten++; o.overwritten == 1 {
			o.firstOverwritten = fmt.Sprintf("%q in line %d", e.id, e.position.Line)
		}
	}
	switch {
	case e.isDuplicate:
		if o.DuplicateCount++; o.DuplicateCount == 1 {
			o.firstDuplicate = fmt.Sprintf("%q in line %d", e.id, e.position.Line)
		}
	case cmd.Found == database.FoundSame:
		o.UnchangedCount++
	case cmd.Found == database.FoundInOtherCollection:
		if o.replacedInOtherCollection++; o.replacedInOtherCollection == 1 {
			o.firstInOtherCollection = fmt.Sprintf("%q in line %d", e.id, e.position.Line)
		}
		o.ReplacedCount++
	case cmd.Found == database.FoundOtherVersion:
		o.ReplacedCount++
	}
}

// warnings returns warnings about results that the user probably did not intend.
func (o *outcomeCounter) warnings(suggestedCollection string) (list []string) {
	if o.noCollection > 0 {
		advice := "set a collection"
		if suggestedCollection != "" {
			advice += fmt.Sprintf(", such as %q", suggestedCollection)
		}
		list = append(list, fmt.Sprintf("documents without a collection go into @empty (%d): %s", o.noCollection, advice))
	}
	if o.DuplicateCount > 0 {
		list = append(list, fmt.Sprintf("IDs occur more than once in the file, and only the last document with "+
			"each is kept (repeats: %d, the first is %s): check the ID field",
			o.DuplicateCount, o.firstDuplicate))
	}
	if o.sharedKeys > 0 {
		list = append(list, fmt.Sprintf("documents whose _id is also in another collection got the name of their own as a "+
			"prefix (%d, the first is %q): references to them need it too", o.sharedKeys, o.firstSharedKey))
	}
	if o.replacedInOtherCollection > 0 {
		list = append(list, fmt.Sprintf("documents replace those of another collection that have the same ID "+
			"(%d, the first is %s): an ID prefix keeps collections apart",
			o.replacedInOtherCollection, o.firstInOtherCollection))
	}
	return list
}

// rejectionReason returns a user-facing explanation of why a document was rejected.
func rejectionReason(err error) string {
	if mismatch, ok := errors.AsType[*docstore.CollectionMismatchError](err); ok {
		return fmt.Sprintf("a document in the collection %s already has this ID: set an ID prefix to keep both", mismatch.Existing)
	}
	return err.Error()
}
