package unique

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Report lists values that several documents have.
type Report struct {
	TotalDuplicates int64       // the number of such values
	Duplicates      []Duplicate // at most reportDuplicatesMax, and fewer if the documents are large
}

// A Duplicate is a value that several documents have.
type Duplicate struct {
	// Values has an element for each field, from the first document. A long value is replaced with
	// a string that holds its beginning.
	Values     []json.RawMessage
	IDs        []string `json:"Ids"` // at most reportIDsMax
	HasMoreIDs bool     `json:"HasMoreIds"`
}

// CountDuplicates returns the number of values that several of the indexed documents have. It reads
// only the index's header, and returns 0 if the index is missing or obsolete.
func (x *Index) CountDuplicates(tx storage.Tx) (int64, error) {
	h, _, err := x.loadHeader(tx)
	if h.isObsolete {
		return 0, err
	}
	return h.duplicates, err
}

// Report returns the duplicates in an index that is up to date. It returns a *ViolationError if a
// document has too many keys to be compared.
func (x *Index) Report(tx storage.Tx, store *docstore.Store) (Report, error) {
	oversized, err := listSuffixes(tx, x.treeKey(oversizedEntry, nil, nil), 1)
	if err != nil {
		return Report{}, err
	}
	if len(oversized) > 0 {
		return Report{}, x.violation(tx, store, oversized[0], nil)
	}
	h, _, err := x.loadHeader(tx)
	if err != nil {
		return Report{}, err
	}
	keys, err := listSuffixes(tx, x.treeKey(duplicateEntry, nil, nil), reportDuplicatesMax)
	if err != nil {
		return Report{}, err
	}
	report := Report{TotalDuplicates: h.duplicates, Duplicates: []Duplicate{}}
	totalBytes := 0
	for _, key := range keys {
		duplicate, readBytes, err := x.loadDuplicate(tx, store, key)
		if err != nil {
			return Report{}, err
		}
		report.Duplicates = append(report.Duplicates, duplicate)
		if totalBytes += readBytes; totalBytes >= updateBytesMax {
			break
		}
	}
	return report, nil
}

func (x *Index) loadDuplicate(tx storage.Tx, store *docstore.Store, key []byte) (_ Duplicate, readBytes int, _ error) {
	ids, err := x.listIDs(tx, key, reportIDsMax+1)
	if err != nil {
		return Duplicate{}, 0, err
	}
	duplicate := Duplicate{HasMoreIDs: len(ids) > reportIDsMax}
	for _, id := range ids[:min(len(ids), reportIDsMax)] {
		d, exists, err := store.Get(tx, string(id))
		if err != nil {
			return Duplicate{}, 0, err
		}
		if !exists {
			return Duplicate{}, 0, corruptf("document %q does not exist", id)
		}
		if duplicate.Values == nil {
			duplicate.Values = x.formatValues(&d, key)
		}
		duplicate.IDs = append(duplicate.IDs, d.ID)
		readBytes += len(d.Data)
	}
	return duplicate, readBytes, nil
}

// formatValues returns the values of d from which key was computed.
func (x *Index) formatValues(d *docstore.Document, key []byte) (values []json.RawMessage) {
	tuples, _ := x.tuples(d)
	for _, t := range tuples {
		if !bytes.Equal(x.key(t), key) {
			continue
		}
		for _, v := range t {
			text := v.AppendJSON(nil)
			if len(text) > reportValueBytesMax {
				beginning := strings.TrimPrefix(string(text[:reportValueBytesMax]), `"`)
				text = jsondoc.AppendString(nil, strings.ToValidUTF8(beginning, "")+"…")
			}
			values = append(values, text)
		}
		break
	}
	return values
}
