package salvagetest

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Facts describes the content of a database as a set of facts: one line of text for each document,
// revision, conflicting version, attachment, counter and time series entry, such as "counter of
// Docs/1: Likes is 3". The first word is the kind of the fact. Etags and change vectors are
// omitted, because they differ in an imported copy.
//
// Each fact maps to a key that identifies the rows in which its item is stored. factKeys derives
// the same keys from the rows, which lets a Fixture find the pages of each fact.
type Facts map[string]string

// CollectFacts returns the facts of everything in a database. It also fails the test if the store
// is inconsistent, if revisions are out of order, or if an attachment does not match its hash.
func CollectFacts(t testing.TB, db *database.DB) Facts {
	t.Helper()
	f := Facts{}
	must(t, db.View(func(tx *storage.ReadTx) error {
		for err := range db.Store().Check(tx) {
			t.Errorf("check: %v", err)
		}
		for d, err := range db.Store().ByID(tx, "") {
			must(t, err)
			f.addDocument(t, db, tx, &d)
		}
		for versions, err := range db.Store().DocumentsInConflict(tx, "") {
			must(t, err)
			f.addVersions(versions)
		}
		newest := map[string]time.Time{}
		for r, err := range db.Store().Revisions().Since(tx, 0) {
			must(t, err)
			f.addRevision(&r)
			if before := newest[lowerID(r.ID)]; before.After(r.LastModified) {
				t.Errorf("revisions of %s are out of order: a revision modified at %s follows one modified at %s, want the oldest first", r.ID, r.LastModified, before)
			}
			newest[lowerID(r.ID)] = r.LastModified
		}
		return nil
	}))
	return f
}

// addCurrent adds the current facts of one document.
func (f Facts) addCurrent(t testing.TB, db *database.DB, id string) {
	t.Helper()
	must(t, db.View(func(tx *storage.ReadTx) error {
		d, ok, err := db.Store().Get(tx, id)
		if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
			for v, err := range db.Store().Versions(tx, id) {
				must(t, err)
				if !v.Deleted { // if the other versions are lost, salvage writes this one as the document
					f.addDocument(t, db, tx, &v.Document)
				}
				f.addVersions([]docstore.Version{v, {}})
			}
		} else if err != nil || ok {
			must(t, err)
			f.addDocument(t, db, tx, &d)
		}
		for r, err := range db.Store().Revisions().List(tx, id) {
			must(t, err)
			f.addRevision(&r)
		}
		return nil
	}))
}

// addVersions adds the facts for the versions of a document in conflict. It adds nothing if all
// versions are deletions, unless the list ends with a zero Version, which is only a marker and
// yields no fact. addCurrent needs that marker because it passes the versions one at a time, and a
// single deletion would otherwise be skipped.
func (f Facts) addVersions(versions []docstore.Version) {
	if docstore.MainVersion(versions) < 0 && versions[len(versions)-1].ID != "" {
		return // nothing remains of a document whose versions are all deletions
	}
	for i := range versions {
		if v := &versions[i]; v.ID != "" {
			f[fmt.Sprintf("version of %s: in %s at %s: %s", v.ID, v.Collection, v.LastModified, v.Data.Text())] = versionKey(v.ID, v.LastModified.String())
		}
	}
}

func versionKey(id, at string) string { return "version\x00" + lowerID(id) + "\x00" + at }

func (f Facts) addRevision(r *docstore.Document) {
	text := fmt.Sprintf("revision of %s in %s at %s (%s): %s %s %s", r.ID, r.Collection, r.LastModified,
		r.Flags&docstore.DeleteRevision, r.Data.Text(), r.Extensions.Counters, r.Extensions.TimeSeries)
	f[text] = revisionKey(r.ID, r.LastModified.String())
}

func revisionKey(id, at string) string { return "revision\x00" + lowerID(id) + at }

func (f Facts) addDocument(t testing.TB, db *database.DB, tx *storage.ReadTx, d *docstore.Document) {
	t.Helper()
	store, id := db.Store(), lowerID(d.ID)
	f[fmt.Sprintf("document %s in %s at %s: %s", d.ID, d.Collection, d.LastModified, d.Data.Text())] = "document\x00" + id
	list, err := attachment.ParseList(d.Extensions.Attachments)
	must(t, err)
	for _, a := range list {
		r, err := store.Blobs().Open(tx, a.Hash)
		must(t, err)
		hash := sha256.New()
		_, err = io.Copy(hash, r)
		must(t, err)
		if blob.Hash(hash.Sum(nil)) != a.Hash {
			t.Errorf("the content of attachment %s of %s does not match its hash", a.Name, d.ID)
		}
		f[fmt.Sprintf("attachment of %s: %s (%s), %d bytes, %s", d.ID, a.Name, a.ContentType, a.Length, a.Hash)] = "content\x00" + a.Hash.String()
	}
	for c, err := range store.Counters(tx, d.ID) {
		must(t, err)
		f[fmt.Sprintf("counter of %s: %s is %d", d.ID, c.Name, c.Total)] = "counter\x00" + id + "\x00" + lowerID(c.Name)
	}
	for r, err := range store.SeriesRecords(tx, d.ID) {
		must(t, err)
		view, _, _, err := store.Series(tx, d.ID, r.Name)
		must(t, err)
		for e, err := range view.Range(timeseries.InstantMin, timeseries.InstantMax) {
			must(t, err)
			f[fmt.Sprintf("entry of %s: %s at %d by %s is %v", d.ID, r.Name, e.At, e.Tag, e.Values)] = entryKey(id, lowerID(r.Name), &e)
		}
	}
}

func entryKey(id, series string, e *timeseries.Entry) string {
	return fmt.Sprintf("entry\x00%s\x00%s\x00%d\x00%s", id, series, e.At, e.Tag)
}

// locate records the pages that each current fact needs. An empty attachment has no content row,
// and needs only the pages of its document.
func (f *Fixture) locate(t testing.TB) {
	t.Helper()
	pagesByKey := map[string][]page.No{}
	must(t, f.db.View(func(tx *storage.ReadTx) error {
		// blob hashes, by the blob number that chunks refer to
		hashByNumber := map[string]string{}
		for _, table := range []string{"documents", "conflicts", "revisions", "counters", "timeseries", "blobs", "blob-chunks"} {
			rows, ok := tx.Sections(table)
			if !ok {
				continue
			}
			for r, err := range rows.Rows() {
				must(t, err)
				decoded, _, err := row.Decode(r.Data)
				must(t, err)
				pages := rowPages(t, tx, r.ID)
				for _, k := range factKeys(t, &decoded, hashByNumber) {
					pagesByKey[k] = append(pagesByKey[k], pages...)
				}
			}
		}
		return nil
	}))
	f.Current = map[string][]page.No{}
	for fact, k := range CollectFacts(t, f.db) {
		needed := pagesByKey[k]
		if needed == nil && !strings.Contains(fact, ", 0 bytes, ") {
			t.Fatalf("found no row for the fact: %.200s", fact)
		}
		if owner, ok := extensionOwner(fact); ok {
			needed = append(slices.Clip(needed), pagesByKey["document\x00"+lowerID(owner)]...)
		}
		f.Current[fact] = needed
	}
}

// extensionOwner returns the ID of the document that owns a fact's attachment, counter or time
// series entry. Such a fact cannot be recovered without that document. ok is false for all other
// kinds of fact.
func extensionOwner(fact string) (id string, ok bool) {
	kind, rest, _ := strings.Cut(fact, " of ")
	id, _, _ = strings.Cut(rest, ":")
	return id, kind == "attachment" || kind == "counter" || kind == "entry"
}

// FactDocumentID returns the ID of the document that a fact describes, or to which the fact's
// attachment, counter or time series entry belongs. ok is false for conflicting versions, and for
// revisions, which are independent of their document.
func FactDocumentID(fact string) (id string, ok bool) {
	if id, ok := extensionOwner(fact); ok {
		return id, ok
	}
	rest, ok := strings.CutPrefix(fact, "document ")
	id, _, _ = strings.Cut(rest, " in ")
	return id, ok
}

// factKeys returns the keys (see Facts) of all facts that depend on a row. The chunks of an
// attachment's content refer to it by a number, and facts by its hash. factKeys therefore records
// the hash in hashByNumber when it gets a row of the table "blobs", and the caller must pass those
// rows before the chunks.
func factKeys(t testing.TB, r *row.Row, hashByNumber map[string]string) (keys []string) {
	t.Helper()
	switch r.Kind() {
	case docrow.DocumentKind:
		return []string{"document\x00" + string(r.Field(docrow.FieldKey))}
	case docrow.ConflictKind:
		d := docrow.Decode(r)
		return []string{"document\x00" + lowerID(d.ID), versionKey(d.ID, d.LastModified.String())}
	case docrow.RevisionKind:
		d := docrow.Decode(r)
		return []string{revisionKey(d.ID, d.LastModified.String())}
	case countrow.Kind:
		var g countrow.Group
		g.Decode(r.Field(countrow.FieldCounters), "")
		for rest := g.Entries; len(rest) > 0; {
			var entry countrow.Entry
			entry, rest, _ = countrow.NextEntry(rest)
			keys = append(keys, "counter\x00"+string(r.Field(countrow.FieldDocument))+lowerID(string(entry.Name)))
		}
	case seriesrow.SegmentKind:
		id, name, _ := seriesrow.SplitSeriesKey(r.Field(seriesrow.FieldSeriesKey))
		segment, err := timeseries.Open(r.Field(seriesrow.FieldData))
		must(t, err)
		for c := segment.Cursor(); c.Next(); {
			entry := c.Entry()
			keys = append(keys, entryKey(id, name, &entry))
		}
	case 5: // a row of the table "blobs": field 0 is the blob's hash, and field 1 its number
		hashByNumber[string(r.Field(1))] = blob.Hash(r.Field(0)).String()
	case blobrow.ChunkKind:
		if hash, ok := hashByNumber[string(r.Field(blobrow.FieldChunkKey)[:8])]; ok {
			keys = append(keys, "content\x00"+hash)
		}
	}
	return keys
}

// rowPages returns the pages that hold a row's bytes.
func rowPages(t testing.TB, tx *storage.ReadTx, id section.RowID) (pages []page.No) {
	t.Helper()
	p, err := tx.Page(id.Page())
	must(t, err)
	data, err := section.ReadDataPage(p, id.Page())
	must(t, err)
	_, run, ok := data.Cell(id.Slot())
	if !ok || run == 0 {
		return []page.No{id.Page()}
	}
	p, err = tx.Page(run)
	must(t, err)
	for i := range page.No(page.RunLen(p)) {
		pages = append(pages, run+i)
	}
	return pages
}
