package simulation_test

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// sharedCount is the number of documents with each ID prefix that clients share. It is small, so
// that clients often write the same document.
const sharedCount = 3

// sharedPrefixes lists the ID prefixes of the documents that exist from the start. In this order,
// they receive counters, time series entries, attachments, and conflicting versions.
var sharedPrefixes = []string{"counts/", "series/", "files/", "torn/"}

// documentActions lists the client actions on documents. The number in each row is its
// action.weight. Together the actions produce every kind of item that replicas send each other.
var documentActions = []action{
	{"put", 30, putWriteOnceDocument},
	{"overwrite", 15, overwrite},
	{"merge by script", 8, overwriteMerged},
	{"delete", 12, deleteWriteOnceDocument},
	{"increment", 15, increment},
	{"retry", 4, retryIncrement},
	{"append", 10, appendEntry},
	{"delete range", 4, deleteEntry},
	{"attach", 8, attach},
	{"detach", 4, detach},
	{"conflict", 2, addConflict},
	{"remove revisions", 3, removeRevisions},
	{"clean tombstones", 4, cleanTombstones},
}

// parseDoc formats JSON text as fmt.Sprintf does, and parses it.
func (c *client) parseDoc(format string, args ...any) jsondoc.Doc {
	doc, err := jsondoc.Parse(fmt.Appendf(nil, format, args...))
	if err != nil {
		panic(err)
	}
	return doc
}

// runCommand runs a command on the client's node.
func (c *client) runCommand(cmd database.Command) error {
	if c.db == nil {
		return errSkipped
	}
	return c.errOrDied(c.db.Do(c.ctx, cmd))
}

// hasDocument reports whether the client's node has a document.
func (c *client) hasDocument(id string) (ok bool) {
	if c.db == nil {
		return false
	}
	err := c.db.View(func(tx *storage.ReadTx) (err error) {
		_, ok, err = c.db.Store().Get(tx, id)
		return err
	})
	return ok && err == nil
}

// putWriteOnceDocument writes a new document, which is never overwritten, and records it in the
// model.
func putWriteOnceDocument(c *client) error {
	id := fmt.Sprint("once/", c.number)
	value := fmt.Sprint(c.number, strings.Repeat(".", c.rand.IntN(3)*c.rand.IntN(3000)))
	item := c.sim.model.beginWrite("document "+id, value)
	err := c.runCommand(&database.Put{In: docstore.Put{ID: id, Data: c.parseDoc(`{"v":%q,"@metadata":{"@collection":"Once"}}`, value)}})
	c.sim.model.finishWrite(item, err)
	return err
}

// deleteWriteOnceDocument deletes a document that putWriteOnceDocument wrote, if the client's node
// has it.
func deleteWriteOnceDocument(c *client) error {
	key, item := c.sim.model.pickForDeletion(c.rand, "document once/")
	id := strings.TrimPrefix(key, "document ")
	if item == nil || !c.hasDocument(id) {
		return errSkipped
	}
	return c.sim.model.trackDelete(item, func() error { return c.runCommand(&database.Delete{ID: id}) })
}

// overwrite writes a document that other clients write concurrently.
func overwrite(c *client) error {
	return c.runCommand(&database.Put{In: docstore.Put{
		ID: fmt.Sprint("hot/", c.rand.IntN(sharedCount)), Data: c.parseDoc(`{"v":%d,"@metadata":{"@collection":"Hot"}}`, c.number),
	}})
}

// overwriteMerged is like overwrite, in a collection whose conflicts are resolved by a script.
func overwriteMerged(c *client) error {
	return c.runCommand(&database.Put{In: docstore.Put{ID: "merged/1", Data: c.parseDoc(`{"v":%d,"@metadata":{"@collection":"Merged"}}`, c.number)}})
}

// increment adds a random amount, which may be negative, to the counter "likes" of a shared
// document.
func increment(c *client) error {
	id, n := fmt.Sprint("counts/", c.rand.IntN(sharedCount)), int64(c.rand.IntN(20)-5)
	if !c.hasDocument(id) {
		return errSkipped
	}
	return c.sim.model.trackIncrement(id, n, func() error {
		return c.runCommand(&database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: n}}})
	})
}

// entryTime returns the timestamp of the time series entry that the action with the given number
// writes.
func entryTime(number int) timeseries.Instant {
	return timeseries.InstantOf(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)) + timeseries.Instant(number)*1000
}

// appendEntry appends an entry to the time series "heart" of a shared document. Both its timestamp
// and its value derive from the action's number, so no other client writes it.
func appendEntry(c *client) error {
	id := fmt.Sprint("series/", c.rand.IntN(sharedCount))
	if !c.hasDocument(id) {
		return errSkipped
	}
	item := c.sim.model.beginWrite(fmt.Sprintf("entry %s %d", id, c.number), fmt.Sprint(c.number))
	entry := timeseries.Entry{At: entryTime(c.number), Values: []float64{float64(c.number)}}
	err := c.runCommand(&database.ChangeSeries{In: bundle.SeriesChange{ID: id, Name: "heart", Appends: []timeseries.Entry{entry}}})
	c.sim.model.finishWrite(item, err)
	return err
}

// deleteEntry deletes a time series entry, if the client's node has it.
func deleteEntry(c *client) error {
	key, item := c.sim.model.pickForDeletion(c.rand, "entry ")
	var id string
	var number int
	if item == nil {
		return errSkipped
	}
	if _, err := fmt.Sscanf(key, "entry %s %d", &id, &number); err != nil {
		return err
	}
	if !c.hasEntry(id, number) {
		return errSkipped
	}
	return c.sim.model.trackDelete(item, func() error {
		return c.runCommand(&database.ChangeSeries{
			In: bundle.SeriesChange{ID: id, Name: "heart", Deletes: []bundle.SeriesRange{{From: entryTime(number), To: entryTime(number)}}},
		})
	})
}

func (c *client) hasEntry(id string, number int) (ok bool) {
	if c.db == nil {
		return false
	}
	err := c.db.View(func(tx *storage.ReadTx) error {
		series, _, found, err := c.db.Store().Series(tx, id, "heart")
		if err != nil || !found {
			return err
		}
		for _, err := range series.Range(entryTime(number), entryTime(number)) {
			ok = err == nil
		}
		return nil
	})
	return ok && err == nil
}

func attachmentContent(number int) string {
	return fmt.Sprintf("content %d %s", number, strings.Repeat("x", number%7*1000))
}

// attach adds an attachment to a shared document. Its name is the action's number.
func attach(c *client) error {
	id := fmt.Sprint("files/", c.rand.IntN(sharedCount))
	if !c.hasDocument(id) {
		return errSkipped
	}
	uploads := c.db.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(c.ctx, strings.NewReader(attachmentContent(c.number)))
	if err != nil {
		return err
	}
	item := c.sim.model.beginWrite(fmt.Sprintf("attachment %s %d", id, c.number), "")
	err = c.runCommand(&database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: fmt.Sprint(c.number), ContentType: "text/plain", Content: content}})
	c.sim.model.finishWrite(item, err)
	return err
}

// detach deletes an attachment that attach has added, if the client's node has it.
func detach(c *client) error {
	key, item := c.sim.model.pickForDeletion(c.rand, "attachment ")
	if item == nil || c.db == nil {
		return errSkipped
	}
	id, name, _ := strings.Cut(strings.TrimPrefix(key, "attachment "), " ")
	exists := false
	if err := c.db.View(func(tx *storage.ReadTx) (err error) {
		_, exists, err = c.db.Store().Attachment(tx, id, name)
		return err
	}); err != nil || !exists {
		return errSkipped
	}
	return c.sim.model.trackDelete(item, func() error { return c.runCommand(&database.DeleteAttachment{DocumentID: id, Name: name}) })
}

// cleanTombstones purges the tombstones that all replicas have seen, as each node does every few
// minutes.
func cleanTombstones(c *client) error {
	if c.db == nil {
		return errSkipped
	}
	_, err := c.db.CleanTombstones(c.ctx, math.MaxInt64)
	return err
}

// removeRevisions removes some of a shared document's revisions on the client's node.
func removeRevisions(c *client) error {
	id := fmt.Sprint(sharedPrefixes[c.rand.IntN(len(sharedPrefixes))], c.rand.IntN(sharedCount))
	return c.runCommand(&database.RemoveRevisions{IDs: []string{id}, Filter: revision.Filter{To: time.Now()}, Limit: 1 + c.rand.IntN(2)})
}

// addConflict adds a conflicting version to a document, as an import from another database does.
func addConflict(c *client) error {
	id := fmt.Sprint("torn/", c.rand.IntN(sharedCount))
	return c.runCommand(&database.AddConflict{In: docstore.Version{Document: docstore.Document{
		ID: id, ChangeVector: fmt.Sprintf("Z:1-AAAAAAAAAAAAAAAAA%05d", c.number), LastModified: time.Now(), Collection: "Torn",
		Data: c.parseDoc(`{"v":%d,"@metadata":{"@collection":"Torn"}}`, c.number),
	}}})
}

// createSharedDocuments writes the documents that clients share.
func (sim *simulation) createSharedDocuments() {
	c := &client{sim: sim, proc: sim.nodes[0].current(), ctx: sim.t.Context()}
	c.db = c.proc.db(c.ctx)
	for _, prefix := range sharedPrefixes {
		for i := range sharedCount {
			if err := c.runCommand(&database.Put{In: docstore.Put{ID: fmt.Sprint(prefix, i), Data: c.parseDoc(`{"@metadata":{"@collection":"Shared"}}`)}}); err != nil {
				sim.t.Fatal(err)
			}
		}
	}
}
