package index

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// CheckContents verifies that the structures in the environment of an index agree with each other,
// and yields every problem. It does not map the documents again, and leaves pages and trees to
// storage.Check. An environment that holds no index has no problems.
func CheckContents(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		for _, part := range []iter.Seq[error]{
			checkMetadata(tx),
			checkFailures(tx),
			inverted.Check(tx),
			checkCompounds(tx),
			reduce.NewView(tx).Check(),
			checkLinks(tx),
		} {
			for problem := range part {
				if problem != nil && !yield(problem) {
					return
				}
			}
		}
	}
}

// IsRemovedDirectory reports whether name is the directory of an index whose removal was
// interrupted. Such a directory may be incomplete, and is deleted when the database is next opened.
func IsRemovedDirectory(name string) bool { return strings.HasSuffix(name, removedSuffix) }

// checkMetadata decodes the values that opening the index reads. Like the other parts of
// CheckContents, it may yield nil for a check that passes.
func checkMetadata(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		if _, ok := tx.Tree(metaTree); !ok {
			return
		}
		definition, definitionErr := getMeta(tx, specKey)
		if definitionErr == nil {
			_, definitionErr = parseSpec(definition)
		}
		if definitionErr != nil {
			definitionErr = fmt.Errorf("read the definition: %w", definitionErr)
		}
		created, createdErr := getMeta(tx, createdAtKey)
		if len(created) != 8 {
			createdErr = firstError(createdErr, &CorruptError{What: "creation time", Reason: "it is not 8 bytes long"})
		}
		progressErr := checkBulkBuild(tx)
		_, exchangeErr := getExchangeIndex(tx)
		_ = yield(definitionErr) && yield(createdErr) && yield(progressErr) && yield(exchangeErr)
	}
}

// checkFailures decodes the indexing errors.
func checkFailures(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		tree, _ := tx.Tree(failuresTree)
		c := tree.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			err := json.Unmarshal(c.Value(), new(Failure))
			if err != nil && !yield(&CorruptError{What: "failure", Reason: err.Error()}) {
				return
			}
		}
		yield(c.Err())
	}
}

// checkLinks verifies that referrersTree is the inverse of linksTree; references.go describes both.
// If a referrer were missing, its entries would stay outdated after the referenced document
// changes.
func checkLinks(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		links, _ := tx.Tree(linksTree)
		referrers, _ := tx.Tree(referrersTree)
		var pairs uint64
		c := links.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			id := string(c.Key())
			referenced, err := decodeLink(id, c.Value())
			if !yield(err) {
				return
			}
			pairs += uint64(len(referenced))
			for _, to := range referenced {
				_, found, err := referrers.Get(referrerKey(to, id))
				if err == nil && !found {
					err = &CorruptError{What: "referrers", Reason: fmt.Sprintf("the reference from %q to %q is missing", id, to)}
				}
				if !yield(err) {
					return
				}
			}
		}
		if c.Err() != nil {
			yield(c.Err())
		} else if pairs != referrers.Entries() {
			reason := fmt.Sprintf("there are %d entries for %d references", referrers.Entries(), pairs)
			yield(&CorruptError{What: "referrers", Reason: reason})
		}
	}
}

// decodeLink returns the distinct IDs in an item's value in the links tree.
func decodeLink(id string, value []byte) (referenced []string, err error) {
	r := decoder{src: value}
	if isExtensionItem(id) {
		r.text() // skip the item's key
	}
	for len(r.src) > 0 && !r.failed {
		referenced = append(referenced, r.text())
	}
	if r.failed {
		return nil, &CorruptError{What: "links", Reason: fmt.Sprintf("the references of %q are truncated", id)}
	}
	slices.Sort(referenced)
	return slices.Compact(referenced), nil
}
