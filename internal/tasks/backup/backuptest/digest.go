package backuptest

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Contents describes the contents of a database: it maps the kind and name of each item to a
// description. Examples of keys are "document users/1", "revision 1 of users/1" and "counter Likes
// of users/1".
type Contents map[string]string

// Diff returns the first differences, one per line, or "" if there are none.
func (got Contents) Diff(want Contents) string {
	all := maps.Clone(want)
	if all == nil {
		all = Contents{}
	}
	maps.Copy(all, got)
	var lines []string
	for _, key := range slices.Sorted(maps.Keys(all)) {
		g, found := got[key]
		switch w, isWanted := want[key]; {
		case !found:
			lines = append(lines, fmt.Sprintf("%s is missing: %s", key, w))
		case !isWanted:
			lines = append(lines, fmt.Sprintf("%s should not be there: %s", key, g))
		case g != w:
			lines = append(lines, fmt.Sprintf("%s\n   is   %s\n   want %s", key, g, w))
		}
	}
	if len(lines) > 10 {
		lines = append(lines[:10], fmt.Sprintf("and %d more", len(lines)-10))
	}
	return strings.Join(lines, "\n")
}

// Equal fails the test immediately if two digests differ.
func Equal(t testing.TB, got, want Contents) {
	t.Helper()
	if diff := got.Diff(want); diff != "" {
		t.Fatalf("the databases differ:\n%s", diff)
	}
}

// Digest runs the integrity check of the database's store, and returns the contents that every
// restore preserves: documents, revisions and conflicting versions with their change vectors, times
// and flags; the bytes of attachments; counters; and time series entries. It reads everything in
// one transaction.
func Digest(t testing.TB, db *database.DB) Contents {
	t.Helper()
	return digest(t, db, false)
}

// ExactDigest is like Digest, but adds what only a snapshot backup preserves: etags, tombstones and
// the deleted ranges of time series.
func ExactDigest(t testing.TB, db *database.DB) Contents {
	t.Helper()
	return digest(t, db, true)
}

func digest(t testing.TB, db *database.DB, exact bool) (c Contents) {
	t.Helper()
	must(t, db.View(func(tx *storage.ReadTx) error {
		for problem := range db.Store().Check(tx) {
			t.Errorf("check of %s: %v", db.Name(), problem)
		}
		c = DigestTx(t, db.Store(), tx, exact)
		return nil
	}))
	return c
}

// DigestTx computes Digest or ExactDigest within tx, without checking the database.
func DigestTx(t testing.TB, store *bundle.Store, tx storage.Tx, exact bool) Contents {
	t.Helper()
	di := digester{t: t, store: store, tx: tx, exact: exact, result: Contents{}, blobDigests: map[blob.Hash]string{}}
	for d, err := range store.Since(tx, 0, 0) {
		must(t, err)
		di.result["document "+d.ID] = di.describe(&d) +
			fmt.Sprintf(" flags=%q counters=%s series=%s", d.Flags.Append(nil), d.Extensions.Counters, d.Extensions.TimeSeries)
		di.addExtensions(d.ID, d.Extensions.Attachments)
	}
	di.addRevisions()
	di.addConflicts()
	if exact {
		di.addTombstones()
	}
	return di.result
}

// digester accumulates a digest.
type digester struct {
	t           testing.TB
	store       *bundle.Store
	tx          storage.Tx
	exact       bool
	result      Contents
	blobDigests map[blob.Hash]string
}

func (di *digester) describe(d *docstore.Document) string {
	body := string(d.Data.Text())
	if len(body) > 120 {
		body = fmt.Sprintf("%.60s… %.8x", body, sha256.Sum256([]byte(body)))
	}
	text := fmt.Sprintf("%q in %s at %s as %s", body, d.Collection, d.LastModified.Format(time.RFC3339Nano), d.ChangeVector)
	if di.exact {
		text += fmt.Sprintf(" etag=%d", d.Etag)
	}
	return text
}

func (di *digester) addRevisions() {
	counts := map[string]int{}
	for d, err := range di.store.Revisions().Since(di.tx, 0) {
		must(di.t, err)
		id := unicode15.ToLower(d.ID)
		if counts[id]++; !di.exact {
			// Replace the collection with a fixed placeholder, because an export does not preserve
			// it: a version that lost a conflict is stored under the winner's collection. The
			// collection in the revision's body is still compared.
			d.Collection = "its body's"
		}
		key := fmt.Sprintf("revision %d of %s", counts[id], id)
		di.result[key] = di.describe(&d) +
			fmt.Sprintf(" flags=%q counters=%s series=%s", d.Flags.Append(nil), d.Extensions.Counters, d.Extensions.TimeSeries)
		di.addAttachments(key, d.Extensions.Attachments)
	}
}

// addConflicts adds the versions of each document that is in conflict, and its attachments,
// counters and time series. If all versions are deletions, only the exact digest includes these
// three.
func (di *digester) addConflicts() {
	for versions, err := range di.store.DocumentsInConflict(di.tx, "") {
		must(di.t, err)
		id, hasLiveVersion := unicode15.ToLower(versions[0].ID), false
		var attachments []byte
		for i := range versions {
			v := &versions[i]
			di.result["version "+v.ChangeVector+" of "+id] = di.describe(&v.Document)
			if hasLiveVersion = hasLiveVersion || !v.Deleted; v.Extensions.Attachments != nil {
				attachments = v.Extensions.Attachments
			}
		}
		if hasLiveVersion || di.exact {
			di.addExtensions(id, attachments)
		}
	}
}

func (di *digester) addExtensions(id string, attachments []byte) {
	di.addAttachments(id, attachments)
	for c, err := range di.store.Counters(di.tx, id) {
		must(di.t, err)
		di.result["counter "+c.Name+" of "+id] = fmt.Sprint(c.Total)
	}
	for r, err := range di.store.SeriesRecords(di.tx, id) {
		must(di.t, err)
		view, _, _, err := di.store.Series(di.tx, id, r.Name)
		must(di.t, err)
		h := sha256.New()
		for e, err := range view.Range(timeseries.InstantMin, timeseries.InstantMax) {
			must(di.t, err)
			fmt.Fprintf(h, "\n%d %q", e.At, e.Tag)
			for _, v := range e.Values {
				if math.IsNaN(v) {
					v = math.NaN() // NaN has many bit patterns
				}
				fmt.Fprintf(h, " %x", math.Float64bits(v))
			}
		}
		di.result["series "+r.Name+" of "+id] = fmt.Sprintf("%d entries from %d to %d, %s", r.Entries, r.Start, r.End, shortSum(h))
	}
}

// addAttachments adds the attachments in listJSON, the stored attachment list of a document or
// revision. owner names that document or revision in the keys of the digest. addAttachments reads
// and hashes the contents, because the stored hashes do not prove that the contents are intact.
func (di *digester) addAttachments(owner string, listJSON []byte) {
	list, err := attachment.ParseList(listJSON)
	must(di.t, err)
	for _, a := range list {
		if di.blobDigests[a.Hash] == "" {
			b, ok, err := di.store.Blobs().Get(di.tx, a.Hash)
			must(di.t, err)
			h := sha256.New()
			for chunkNo := int64(0); ok && chunkNo*blob.ChunkBytes < b.Length; chunkNo++ {
				chunk, err := di.store.Blobs().Chunk(di.tx, b, chunkNo)
				must(di.t, err)
				h.Write(chunk)
			}
			di.blobDigests[a.Hash] = fmt.Sprintf("stored=%t %s", ok, shortSum(h))
		}
		di.result["attachment "+a.Name+" of "+owner] = fmt.Sprintf("%q, %d bytes, %s", a.ContentType, a.Length, di.blobDigests[a.Hash])
	}
}

// addTombstones adds the tombstones, and the deleted ranges of time series.
func (di *digester) addTombstones() {
	for tombstone, err := range di.store.Tombstones(di.tx, 0) {
		must(di.t, err)
		di.result["tombstone "+tombstone.ID] = fmt.Sprintf("%+v", tombstone)
	}
	for r, err := range di.store.DeletedRanges(di.tx, 0) {
		must(di.t, err)
		di.result[fmt.Sprint("deleted range ", r.Etag)] = fmt.Sprintf("%+v", r)
	}
}

func shortSum(h hash.Hash) string { return fmt.Sprintf("%.8x", h.Sum(nil)) }
