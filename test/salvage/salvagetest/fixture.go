package salvagetest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// Fixture is a database whose documents have revisions, counters, time series and attachments.
type Fixture struct {
	Disk *memfs.FS
	// Known holds all facts that were ever true; see CollectFacts.
	Known Facts
	// Current holds the facts that are true in the final state, each with the pages that are needed
	// to recover it.
	Current map[string][]page.No

	db     *database.DB
	random *rand.Rand

	mu  sync.Mutex // guards now
	now time.Time
}

// FixtureShape configures the database that BuildFixture creates.
type FixtureShape struct {
	Seed uint64
	// Ops is the number of random writes.
	Ops                 int
	Encrypted, Compress bool
	Crash               bool // leave the files as a power cut would
}

// FixtureKey is the key of encrypted fixtures. It must equal the key of storagetest.Encryption,
// with which BuildFixture encrypts them.
var FixtureKey = [32]byte{1, 2, 3}

// BuildFixture creates a database on an in-memory disk. The same shape always yields the same
// facts.
func BuildFixture(t testing.TB, shape FixtureShape) *Fixture {
	t.Helper()
	f := &Fixture{
		Disk: memfs.New(), Known: Facts{}, random: rand.New(rand.NewPCG(shape.Seed, 3)), now: time.Date(2031, 2, 3, 4, 5, 6, 0, time.UTC),
	}
	if !shape.Crash {
		f.Disk = memfs.New(memfs.WithoutCrashTracking())
	}
	o := fixtureOptions(f.Disk, Dir)
	o.Now = f.tick
	o.TrainAfterDocuments = 64
	if shape.Encrypted {
		o.Encryption = storagetest.Encryption(0, 1)
	}
	var err error
	f.db, err = database.Open(o)
	must(t, err)
	keep := int64(4)
	f.db.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{Keep: &keep}}
		cfg.Compression = &docpolicy.Compression{All: shape.Compress, Revisions: shape.Compress}
	})
	for range shape.Ops {
		id := fmt.Sprintf("Docs/%d-É", f.random.IntN(12))
		f.randomWrite(t, id)
		f.Known.addCurrent(t, f.db, id)
	}
	f.locate(t)
	if !shape.Crash {
		must(t, f.db.Close())
		return f
	}
	disk := f.Disk.AfterCrash(memfs.SyncedOnly, 0, memfs.WithoutCrashTracking())
	must(t, f.db.Close())
	f.Disk = disk
	return f
}

// tick advances the clock and returns the time. The storage engine also calls it from background
// goroutines.
func (f *Fixture) tick() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.now = f.now.Add(time.Millisecond)
	return f.now
}

func fixtureOptions(fsys vfs.FS, dir string) database.Options {
	return database.Options{
		Name: "db1", Dir: dir, FS: fsys, NodeTag: "A", DatabaseID: "2ZYfAzcv8Ee+U/12oFmTJQ",
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
		Storage: database.StorageOptions{JournalBytesMin: 64 << 10, JournalBytesMax: 1 << 20},
	}
}

// randomWrite applies one random write to a document or its extensions. It is not an error if the
// write is rejected because the document does not exist or is in conflict.
func (f *Fixture) randomWrite(t testing.TB, id string) {
	t.Helper()
	err := f.db.Do(context.Background(), f.randomCommand(t, id))
	if err != nil && !strings.Contains(err.Error(), "does not exist") && !strings.Contains(err.Error(), "Conflict detected") {
		t.Fatal(err)
	}
}

func (f *Fixture) randomCommand(t testing.TB, id string) database.Command {
	t.Helper()
	roll := f.random.IntN(100)
	switch {
	case roll < 3:
		return &database.Delete{ID: id}
	case roll < 35:
		text := fmt.Sprintf(`{"n":%d,"text":%q,"@metadata":{"@collection":"Docs"}}`, f.random.Int64(), f.randomText(20+f.random.IntN(2000)))
		doc, err := jsondoc.Parse([]byte(text))
		must(t, err)
		return &database.Put{In: docstore.Put{ID: id, Data: doc}}
	case roll < 55:
		return f.countersCommand(id)
	case roll < 85:
		return f.seriesCommand(id)
	case roll < 87:
		return f.conflictCommand(t, id)
	case roll < 90:
		return &database.DeleteAttachment{DocumentID: id, Name: f.randomAttachmentName()}
	}
	length := f.random.IntN(3000)
	if f.random.IntN(5) == 0 {
		length = f.random.IntN(900_000)
	}
	uploads := f.db.NewUploads()
	t.Cleanup(uploads.Close)
	content, err := uploads.Read(context.Background(), strings.NewReader(f.randomText(length)))
	must(t, err)
	return &database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: f.randomAttachmentName(), ContentType: "text/plain", Content: content}}
}

// conflictCommand returns a command that adds a conflicting version, or deletion, from another
// replica.
func (f *Fixture) conflictCommand(t testing.TB, id string) database.Command {
	t.Helper()
	v := docstore.Version{
		ID: id, Collection: "Docs", LastModified: f.tick(), ChangeVector: fmt.Sprintf("B:%d-1123456789012345678901", f.random.IntN(1000)),
	}
	if v.Deleted = f.random.IntN(3) == 0; v.Deleted {
		return &database.AddConflict{In: v}
	}
	doc, err := jsondoc.Parse(fmt.Appendf(nil, `{"elsewhere":%d,"@metadata":{"@collection":"Docs"}}`, f.random.Int64()))
	must(t, err)
	v.Data = doc
	return &database.AddConflict{In: v}
}

func (f *Fixture) randomAttachmentName() string {
	return [...]string{"a.txt", "B.png", "ß ünï", "c"}[f.random.IntN(4)]
}

func (f *Fixture) randomText(length int) string {
	var b strings.Builder
	for b.Len() < length {
		fmt.Fprintf(&b, "%x ", f.random.Uint64())
	}
	return b.String()[:length]
}

func (f *Fixture) countersCommand(id string) database.Command {
	cmd := &database.ChangeCounters{ID: id}
	for range 1 + f.random.IntN(60) {
		op := counter.Op{Kind: counter.Increment, Name: fmt.Sprintf("Counter-%d", f.random.IntN(150)), Value: int64(f.random.IntN(100))}
		if f.random.IntN(10) == 0 {
			op = counter.Op{Kind: counter.Delete, Name: op.Name}
		}
		cmd.Ops = append(cmd.Ops, op)
	}
	return cmd
}

func (f *Fixture) seriesCommand(id string) database.Command {
	in := bundle.SeriesChange{ID: id, Name: [...]string{"HeartRate", "INC:Views"}[f.random.IntN(2)]}
	at := timeseries.Instant(1_700_000_000_000 + 1000*f.random.Int64N(3000))
	if f.random.IntN(6) == 0 {
		in.Deletes = []bundle.SeriesRange{{From: at, To: at + 300_000}}
		return &database.ChangeSeries{In: in}
	}
	for i := range timeseries.Instant(1 + f.random.IntN(400)) {
		entry := timeseries.Entry{At: at + i*1000, Values: []float64{float64(f.random.IntN(100)), f.random.Float64()}}
		if timeseries.KindOf(in.Name) == timeseries.Incremental {
			in.Increments = append(in.Increments, entry)
			continue
		}
		entry.Tag = "watches/1"
		in.Appends = append(in.Appends, entry)
	}
	return &database.ChangeSeries{In: in}
}

// Import imports a dump into a new database. Any import error fails the test.
func Import(t testing.TB, fsys vfs.FS, name string) *database.DB {
	t.Helper()
	file, err := vfs.ReadFile(fsys, name)
	must(t, err)
	db, err := database.Open(fixtureOptions(memfs.New(memfs.WithoutCrashTracking()), "copy"))
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	o := transfer.ImportOptions{Options: dump.DefaultOptions(), Now: time.Now()}
	if _, err := transfer.Import(context.Background(), db, nil, io.Reader(bytes.NewReader(file)), o, func(transfer.Report) {}); err != nil {
		t.Errorf("import of %s: %v", name, err)
	}
	return db
}

// BuildBulkExtensions creates a database with the given number of documents. Each has an attachment
// of 900 KB, 200 counters and a time series of 5,000 entries.
func BuildBulkExtensions(t testing.TB, fsys vfs.FS, dir string, documents int) {
	t.Helper()
	var err error
	f := &Fixture{random: rand.New(rand.NewPCG(1, 2))}
	f.db, err = database.Open(fixtureOptions(fsys, dir))
	must(t, err)
	for i := range documents {
		id := fmt.Sprintf("Docs/%d", i)
		doc, err := jsondoc.Parse(fmt.Appendf(nil, `{"n":%d}`, i))
		must(t, err)
		uploads := f.db.NewUploads()
		content, err := uploads.Read(context.Background(), strings.NewReader(f.randomText(900_000)))
		must(t, err)
		counters := &database.ChangeCounters{ID: id}
		for n := range 200 {
			counters.Ops = append(counters.Ops, counter.Op{Kind: counter.Increment, Name: fmt.Sprintf("Counter-%d", n), Value: int64(i)})
		}
		series := &database.ChangeSeries{In: bundle.SeriesChange{ID: id, Name: "HeartRate"}}
		for n := range timeseries.Instant(5000) {
			series.In.Appends = append(series.In.Appends, timeseries.Entry{At: n * 1000, Values: []float64{float64(f.random.IntN(100))}})
		}
		must(t, f.db.Do(context.Background(), &database.Batch{Commands: []database.Command{
			&database.Put{In: docstore.Put{ID: id, Data: doc}}, counters, series,
			&database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: "a", Content: content}},
		}}))
		uploads.Close()
	}
	must(t, f.db.Close())
}
