package backuptest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// The configuration that Fill applies, in the format of a database record.
const (
	Revisions   = `{"Collections":{"Users":{"MinimumRevisionsToKeep":3},"Orders":{"PurgeOnDelete":true},"Notes":{}}}`
	Compression = `{"Collections":["Orders"],"CompressRevisions":true}`
)

// Configure applies Revisions and Compression to db until it is closed.
func Configure(t testing.TB, db *database.DB) {
	t.Helper()
	revisions, err := docpolicy.ParseRevisionConfig([]byte(Revisions))
	must(t, err)
	compression, err := docpolicy.ParseCompression([]byte(Compression))
	must(t, err)
	db.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = revisions
		cfg.Compression = compression
	})
}

// Fill configures a database, and fills it with about twenty documents that have every kind of
// content.
func Fill(t testing.TB, db *database.DB, r *rand.Rand) {
	t.Helper()
	Configure(t, db)
	g := generator{Rand: r}
	var batch database.Batch
	for _, id := range documentIDs {
		batch.Commands = append(batch.Commands, g.putCommand(id))
	}
	must(t, db.Do(t.Context(), &batch))
	Change(t, db, r, 100)
}

// Change makes n random changes.
func Change(t testing.TB, db *database.DB, r *rand.Rand, n int) {
	t.Helper()
	for range n {
		must(t, ChangeOnce(t.Context(), db, r))
	}
}

// ChangeOnce makes a random change in one transaction, or in several for a long attachment. It is
// not an error if the change does not apply to the current data, such as a counter of a deleted
// document.
func ChangeOnce(ctx context.Context, db *database.DB, r *rand.Rand) error {
	g := generator{Rand: r, uploads: db.NewUploads()}
	defer g.uploads.Close()
	cmd, err := g.command(ctx)
	if err != nil {
		return err
	}
	err = db.Do(ctx, cmd)
	if isErrorType[*docstore.CollectionMismatchError](err) || isErrorType[*docstore.MissingDocumentError](err) ||
		isErrorType[*docstore.MissingRevisionSourceError](err) || isErrorType[*attachment.MissingError](err) || fault.Of(err) == fault.Conflict {
		return nil
	}
	return err
}

func isErrorType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// documentIDs is a short list, so that changes often hit the same document.
var documentIDs = []string{
	"users/1", "users/2", "Users/3", "users/4", "users/Zoë 100%", "users/🐦/<b>", "orders/1", "orders/2", "orders/3", "orders/4", "orders/5",
	"notes/1", "notes/2", "notes/\"3\"", "things/1", "things/2", "things/3", "loose/1", "loose/2",
}

// generator generates random changes.
type generator struct {
	*rand.Rand
	uploads *database.Uploads
}

// pick returns a random element of list. Callers repeat an element to make it more likely.
func pick[T any](g *generator, list ...T) T { return list[g.IntN(len(list))] }

// command returns a random change to a random document. The bounds of the cases are cumulative
// percentages.
func (g *generator) command(ctx context.Context) (database.Command, error) {
	id := pick(g, documentIDs...)
	switch n := g.IntN(100); {
	case n < 22:
		return g.putCommand(id), nil
	case n < 25:
		return &database.Batch{Commands: []database.Command{&database.Delete{ID: id}, g.putCommand(id), g.putCommand(pick(g, documentIDs...))}}, nil
	case n < 30:
		return &database.Delete{ID: id}, nil
	case n < 42:
		return g.attach(ctx, id)
	case n < 45:
		return &database.DeleteAttachment{DocumentID: id, Name: g.attachmentName()}, nil
	case n < 48:
		return &database.MoveAttachment{
			In: bundle.AttachmentTransfer{DocumentID: id, Name: g.attachmentName(), ToID: pick(g, documentIDs...), ToName: g.attachmentName()},
		}, nil
	case n < 62:
		return g.changeCounters(id), nil
	case n < 84:
		return g.changeSeries(id), nil
	case n < 88:
		return g.rollUp(id)
	case n < 94:
		return g.conflict(id), nil
	case n < 97:
		return &database.SaveRevision{ID: id}, nil
	default:
		return &database.RemoveRevisions{
			IDs: []string{id}, Filter: revision.Filter{To: time.Date(9000, 1, 1, 0, 0, 0, 0, time.UTC)}, Limit: 1 + g.IntN(3),
		}, nil
	}
}

// collection returns the collection that matches the ID's prefix, or occasionally "Things". The
// prefix "loose" has no collection, and yields "".
func (g *generator) collection(id string) string {
	if g.IntN(20) == 0 {
		return "Things"
	}
	prefix, _, _ := strings.Cut(id, "/")
	return map[string]string{"users": "Users", "orders": "Orders", "notes": "Notes", "things": "Things"}[unicode15.ToLower(prefix)]
}

func (g *generator) body(collection string) jsondoc.Doc {
	text := fmt.Sprintf(`{"Name":"%s","N":%d,"City":"%s","Price":1.50,"Tags":[null,true,{}],"Text":"%s"`,
		pick(g, "Ada", "Grace", `\"Zoë\"\n`, "🐦"), g.IntN(1000), pick(g, "Oslo", "Lima", "Pune"),
		strings.Repeat("to be kept ", pick(g, 0, 3, 30, 30, 1200)))
	switch {
	case collection == "":
	case g.IntN(8) == 0:
		text += `,"@metadata":{"@collection":"` + collection + `","Owner":"me","@expires":"2999-01-01T00:00:00.0000000Z"}`
	default:
		text += `,"@metadata":{"@collection":"` + collection + `"}`
	}
	doc, err := jsondoc.Parse([]byte(text + "}"))
	if err != nil {
		panic(err)
	}
	return doc
}

// putCommand returns a command that stores a random document. A put cannot change the collection of
// a document, so the command deletes the document first if it moves to the collection Things.
func (g *generator) putCommand(id string) database.Command {
	collection := g.collection(id)
	put := &database.Put{In: docstore.Put{ID: id, Data: g.body(collection)}}
	if collection == "Things" && !strings.HasPrefix(id, "things/") {
		return &database.Batch{Commands: []database.Command{&database.Delete{ID: id}, put}}
	}
	return put
}

func (g *generator) attachmentName() string { return pick(g, "a.txt", "Photo 1%.png") }

// attach uploads one of a few fixed payloads, so that documents share them. Occasionally the
// content is so long that the store and an export both have to split it.
func (g *generator) attach(ctx context.Context, id string) (database.Command, error) {
	size := pick[int64](g, 0, 1, 100, 100, 3000, 3000, 20_000)
	if g.IntN(16) == 0 {
		size = bundle.ChunkBytes + 200_000
	}
	var seed [32]byte
	binary.LittleEndian.PutUint64(seed[:], g.Uint64N(4))
	content, err := g.uploads.Read(ctx, io.LimitReader(rand.NewChaCha8(seed), size))
	return &database.PutAttachment{
		In: bundle.PutAttachment{DocumentID: id, Name: g.attachmentName(), ContentType: pick(g, "", "image/png"), Content: content},
	}, err
}

func (g *generator) changeCounters(id string) database.Command {
	cmd := &database.ChangeCounters{ID: id}
	for range 1 + g.IntN(3) {
		cmd.Ops = append(cmd.Ops, counter.Op{
			Kind: pick(g, counter.Increment, counter.Increment, counter.Put, counter.Delete),
			Name: pick(g, "Likes", "likes", "Views", "😀"), Value: g.Int64N(2000) - 500,
		})
	}
	return cmd
}

// Changes to time series begin at a whole minute within seriesMinutes after seriesStart. A
// timeseries.Instant counts milliseconds.
const (
	seriesStart   = timeseries.Instant(1_699_999_200_000)
	minuteMillis  = 60_000
	seriesMinutes = 1500
)

func (g *generator) instant() timeseries.Instant {
	return seriesStart + timeseries.Instant(g.IntN(seriesMinutes))*minuteMillis
}

// changeSeries writes or deletes time series entries. The values do not compress, so that a series
// gets several segments.
func (g *generator) changeSeries(id string) database.Command {
	change := bundle.SeriesChange{ID: id, Name: pick(g, "Pulse", "Pulse", "pulse", "INC:Hits")}
	from := g.instant()
	if g.IntN(3) == 0 {
		change.Deletes = []bundle.SeriesRange{pick(g,
			bundle.SeriesRange{From: from, To: from + 400*minuteMillis}, bundle.SeriesRange{From: from, To: from + 3*minuteMillis},
			bundle.SeriesRange{From: timeseries.InstantMin, To: timeseries.InstantMax})}
		return &database.ChangeSeries{In: change}
	}
	for i := range pick(g, 1, 5, 5, 40, 500) {
		e := timeseries.Entry{At: from + timeseries.Instant(i)*minuteMillis, Values: []float64{g.Float64()}}
		if timeseries.KindOf(change.Name) == timeseries.Incremental {
			change.Increments = append(change.Increments, e)
			continue
		}
		if e.Tag = pick(g, "", "watch"); g.IntN(50) == 0 {
			e.Values = append(e.Values, pick(g, math.Inf(1), 1e300, -0.1))
		}
		change.Appends = append(change.Appends, e)
	}
	return &database.ChangeSeries{In: change}
}

// rollUp returns a command that applies time series policies. Unlike an ordinary deletion, their
// retention removes old entries without recording a deleted range.
func (g *generator) rollUp(id string) (database.Command, error) {
	const policy = `{"RawPolicy":{"Name":"rawpolicy","RetentionTime":{"Value":14400,"Unit":"Second"}},` +
		`"Policies":[{"Name":"ByHour","AggregationTime":{"Value":3600,"Unit":"Second"},"RetentionTime":{"Value":36000,"Unit":"Second"}}]}`
	c, err := timeseries.ParseConfiguration([]byte(`{"Collections":{"Users":` + policy + `,"Orders":` + policy + `}}`))
	return &database.ApplySeriesPolicies{ID: id, Name: "Pulse", Policies: c, Now: g.instant()}, err
}

// conflict simulates a write or a deletion of the document by another replica.
func (g *generator) conflict(id string) database.Command {
	tag, collection := pick(g, "X", "Y"), g.collection(id)
	v := docstore.Version{
		Deleted: g.IntN(4) == 0,
		ID:      id, Collection: collection,
		ChangeVector: fmt.Sprintf("%s:%d-%s", tag, 1+g.Int64N(1<<40), deriveID("replica "+tag)),
		LastModified: g.instant().Time(),
	}
	if !v.Deleted {
		v.Data = g.body(collection)
	}
	return &database.AddConflict{In: v}
}
