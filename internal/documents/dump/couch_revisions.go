package dump

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// A CouchDB file can have several revisions of a document: the leaves of a conflict, and changes
// that were made during the export. This file selects the revision that CouchDB would return.

// couchRevision identifies a revision, such as 2-7051cbe5…, and its place in the file.
type couchRevision struct {
	generation  int
	hash        [15]byte // the first characters, which suffice to order revisions
	hasMetadata bool     // the document may have an ID other than its _id
	line        int64
}

func parseCouchRevision(text string) (rev couchRevision) {
	generation, hash, _ := strings.Cut(text, "-")
	rev.generation, _ = strconv.Atoi(generation) // A document without _rev has generation 0.
	copy(rev.hash[:], hash)
	return rev
}

// compare applies CouchDB's rule for conflicts: the highest generation wins, then the highest hash.
func (rev couchRevision) compare(other couchRevision) int {
	return cmp.Or(cmp.Compare(rev.generation, other.generation), bytes.Compare(rev.hash[:], other.hash[:]))
}

// isAncestorOf reports whether rev is in the history of doc, and whether that history is long
// enough to decide.
func (rev couchRevision) isAncestorOf(doc []byte) (isAncestor, known bool) {
	var history struct {
		Start int      `json:"start"`
		IDs   []string `json:"ids"`
	}
	err := json.Unmarshal(member(doc, "_revisions"), &history)
	i := history.Start - rev.generation
	if err != nil || i < 0 || i >= len(history.IDs) {
		return false, false
	}
	return parseCouchRevision("-"+history.IDs[i]).hash == rev.hash, true
}

// trackCouchRevision compares a document or row with the winning revision so far, and sets
// item.Skipped, item.Supersedes or item.Deleted accordingly.
func (r *Reader) trackCouchRevision(item *Item, body []byte) {
	id, doc, isRow := splitCouchRow(body)
	if id == nil || hasPrefix(id, []byte(`"_design/`)) || hasPrefix(id, []byte(`"_local/`)) {
		return
	}
	rev := parseCouchRevision(string(bytes.Trim(member(doc, "_rev"), `"`)))
	rev.line = item.At.Line
	rev.hasMetadata = member(doc, metadataName) != nil
	deleted := string(member(doc, "_deleted")) == "true" || isRow && string(member(body, "deleted")) == "true"
	key := xxh3.Hash(id)
	winner, seen := r.couchWinners[key]
	if !seen {
		if !deleted && rev.generation > 0 {
			r.addCouchWinner(key, rev)
		}
		return
	}
	name := string(bytes.Trim(id, `"`))
	isUpdate, known := winner.isAncestorOf(doc)
	// A row always has the current winner. The leaves of a conflict share a line, so a deletion
	// without a history is a change if it is in a later line.
	isUpdate = isUpdate || isRow || deleted && !known && rev.line > winner.line && rev.generation > winner.generation
	hasOtherID := r.opts.NoIDs || len(r.opts.Keys) > 0 || winner.hasMetadata
	switch {
	case deleted && !isUpdate: // Another branch was deleted, which is how conflicts are resolved.
	case deleted && hasOtherID:
		r.log.Omit(foreign.Finding{What: "deletions skipped because the IDs are not from _id", Remedy: "delete these documents"}, name)
	case deleted:
		item.Deleted = true
		delete(r.couchWinners, key)
	case rev.generation == 0 || rev.compare(winner) == 0:
	default:
		if !isUpdate {
			r.log.Omit(foreign.Finding{
				What:   "losing revisions of conflicted documents skipped",
				Remedy: "to keep their content, resolve the conflicts in CouchDB first",
			}, name)
		}
		item.Supersedes = isUpdate || rev.compare(winner) > 0
		item.Skipped = !item.Supersedes
		if item.Supersedes {
			r.couchWinners[key] = rev
		}
	}
}

func (r *Reader) addCouchWinner(key uint64, rev couchRevision) {
	if len(r.couchWinners) == couchWinnersMax {
		r.log.Add(foreign.Finding{
			What:   "the file has too many documents to match all later deletions and conflicts with them",
			Remedy: "make sure that the database did not change during the export",
		})
		clear(r.couchWinners)
	}
	if r.couchWinners == nil {
		r.couchWinners = map[uint64]couchRevision{}
	}
	r.couchWinners[key] = rev
}

// splitCouchRow returns the JSON text of the ID and the document in body, which is a document or a
// row of _all_docs or _changes.
func splitCouchRow(body []byte) (id, doc []byte, isRow bool) {
	if id = member(body, "_id"); id != nil {
		return id, body, false
	}
	return member(body, "id"), member(body, "doc"), true
}

// convertCouchDeletion sets item.Doc to an empty document with the ID that body deletes.
func (r *Reader) convertCouchDeletion(item *Item, body []byte) error {
	id, _, _ := splitCouchRow(body)
	if err := r.parse([]byte(`{"_id":` + string(id) + `}`)); err != nil {
		return err
	}
	r.log.Count(foreign.Finding{What: "documents deleted by a later revision in the file"})
	return convert(r.converter, item, jsondoc.Doc(r.doc).Root(), "")
}

// hasCouchRevisions reports whether each item must be passed to trackCouchRevision.
func (r *Reader) hasCouchRevisions() bool {
	return r.report.Origin == CouchDB && r.converter != nil && r.isJSONFormat()
}
