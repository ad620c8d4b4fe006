package rookery

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

const noCollection = docrow.EmptyCollection

// idScheme describes the IDs that a transform can produce. A document that is loaded to its own
// collection keeps its ID. Documents in other collections get IDs derived from it: the second
// document that orders/1 loads to Lines is orders/1/lines/2.
type idScheme struct {
	// the script computes its targets or is empty, so IDs may be kept in any collection
	keepsInAnyCollection bool
	keptCollections      []string // otherwise, the collections in which IDs may be kept
	// derivedInfixes holds, for each collection that can get derived documents, the text between
	// the source ID and the number of such a document, such as "/lines/".
	derivedInfixes []string
}

// newIDScheme returns the scheme of a transform. A target of its script can keep IDs if the
// transform also reads that collection, and can get derived IDs if the transform reads any other
// collection.
func newIDScheme(o *load.Options) idScheme {
	scheme := idScheme{keepsInAnyCollection: o.AnyTarget}
	for _, target := range o.Targets {
		if o.Transform.ApplyToAllDocuments || containsFold(o.Transform.Collections, target) {
			scheme.keptCollections = append(scheme.keptCollections, target)
		}
		isOther := func(collection string) bool { return !strings.EqualFold(collection, target) }
		derives := strings.TrimSpace(o.Transform.Script) != "" &&
			(o.Transform.ApplyToAllDocuments || slices.ContainsFunc(o.Transform.Collections, isOther))
		if derives && !slices.Contains(scheme.derivedInfixes, derivedInfix(target)) {
			scheme.derivedInfixes = append(scheme.derivedInfixes, derivedInfix(target))
		}
	}
	return scheme
}

func derivedInfix(collection string) string { return "/" + fold(collection) + "/" }

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}

// mayKeepIDs reports whether the transform can write any document under the ID of its source
// document.
func (s *idScheme) mayKeepIDs() bool { return s.keepsInAnyCollection || len(s.keptCollections) > 0 }

func (s *idScheme) keepsIDsIn(collection string) bool {
	return s.keepsInAnyCollection || containsFold(s.keptCollections, collection)
}

// derivedID returns the ID of the nth document that a change produces in another collection. If the
// change does not replace earlier versions, the ID includes a hash of the change vector, so that
// each version has its own documents.
func derivedID(id string, c *load.Change, collection string, number int) string {
	id += derivedInfix(collection) + strconv.Itoa(number)
	if c.Replaces {
		return id
	}
	version := sha256.Sum256([]byte(c.ChangeVector))
	return id + "-" + hex.EncodeToString(version[:8])
}

// idProblem returns the reason why a document cannot be stored under id, as a phrase that follows
// "the ID", or "" if it can be stored.
func idProblem(id string) string {
	switch {
	case len(id) > idBytesMax:
		return fmt.Sprintf("has %d bytes, and the limit is %d", len(id), idBytesMax)
	case strings.HasSuffix(id, "/") || strings.HasSuffix(id, "|"):
		return "ends with / or |, so the destination would create a new document each time"
	case docrow.IDProblem(id) != "":
		return "is refused: " + docrow.IDProblem(id)
	}
	return ""
}
