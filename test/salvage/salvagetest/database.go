package salvagetest

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// Dir is the directory in which Build creates the environment, and DataFile is its data file.
const (
	Dir      = "db"
	DataFile = Dir + "/data"
)

// Database is an environment with documents, together with the expected results of salvaging it.
// The keys of all its maps are lowercase document IDs.
type Database struct {
	Disk *memfs.FS
	// Versions holds the JSON of every version that was ever committed, as clients read it, by
	// lowercase ID.
	Versions map[string]map[string]bool
	Live     map[string]LiveDocument
	// Deleted maps each deleted ID to the page of its tombstone.
	Deleted map[string]page.No
	// LastWriteTx maps each live document to the transaction that last wrote it.
	LastWriteTx map[string]uint64
	// Synced holds the live documents that have not changed since the data file was last synced.
	Synced map[string]bool

	env        *storage.Env
	store      *docstore.Store
	compressor *compression.Service // nil unless Shape.Compress is set
	random     *rand.Rand
	now        time.Time
}

// LiveDocument describes a document that exists in the final state.
type LiveDocument struct {
	JSON string
	// SlotPage is the data page with the row's slot. The slot holds either the row itself or, for a
	// large row, a pointer to its overflow run. FirstPage and LastPage are the first and the last
	// page that hold the row's bytes: either SlotPage, or the ends of the run.
	SlotPage, FirstPage, LastPage page.No
}

// Shape configures the database that Build creates.
type Shape struct {
	Seed uint64
	Ops  int // number of puts and deletes
	IDs  int // number of distinct IDs that they choose from
	// HugePerThousand is the number of documents per thousand with a size of 100 KB to 3 MB.
	HugePerThousand int
	// Crash leaves the files as a power cut would, with some commits only in the journals.
	Crash bool
	// JournalsOnly never syncs the data file, so that the journals hold all data. It requires
	// Crash.
	JournalsOnly bool

	// Key encrypts the environment with Algorithm. If it is nil, the environment is not encrypted.
	Key       *[crypt.KeyBytes]byte
	Algorithm crypt.Algorithm

	// Compress compresses all documents, with dictionaries once they have been trained.
	Compress bool
	// Compact makes Compress use the compact format instead of zstd.
	Compact bool

	// stayOpen makes Build return with the environment still open, for BuildTorn.
	stayOpen bool
}

// Build creates a database on an in-memory disk. The same shape always yields the same bytes.
func Build(t testing.TB, shape Shape) *Database {
	t.Helper()
	d := &Database{
		Disk: memfs.New(), Versions: map[string]map[string]bool{}, Live: map[string]LiveDocument{},
		Deleted: map[string]page.No{}, Synced: map[string]bool{}, LastWriteTx: map[string]uint64{},
		random: rand.New(rand.NewPCG(shape.Seed, 1)), now: time.Date(2031, 2, 3, 4, 5, 6, 0, time.UTC),
	}
	if !shape.Crash {
		d.Disk = memfs.New(memfs.WithoutCrashTracking())
	}
	d.open(t, shape)
	for done := 0; done < shape.Ops; {
		n := 1 + d.random.IntN(20)
		d.commit(t, shape, n)
		done += n
		if d.random.IntN(12) == 0 && !shape.JournalsOnly {
			d.flush(t)
		}
	}
	d.locate(t)
	if shape.stayOpen {
		return d
	}
	if shape.Crash {
		d.crash(t, memfs.SyncedOnly, 0)
		return d
	}
	must(t, d.env.Close())
	return d
}

// BuildTorn is like Build, but cuts the power in the middle of a flush, which tears pages.
func BuildTorn(t testing.TB, shape Shape) *Database {
	t.Helper()
	shape.Crash, shape.stayOpen = true, true
	d := Build(t, shape)
	must(t, d.env.Flush())
	d.crash(t, memfs.Torn, shape.Seed)
	return d
}

// crash replaces d.Disk with its state after a power cut.
func (d *Database) crash(t testing.TB, mode memfs.CrashMode, seed uint64) {
	t.Helper()
	disk := d.Disk.AfterCrash(mode, seed, memfs.WithoutCrashTracking())
	must(t, d.env.Close())
	d.Disk = disk
}

// flush flushes to the data file. Half of the time, it also syncs the file, and adds all live
// documents to d.Synced.
func (d *Database) flush(t testing.TB) {
	t.Helper()
	must(t, d.env.Flush())
	if d.random.IntN(2) == 0 {
		return
	}
	must(t, d.env.Sync())
	must(t, d.env.View(func(tx *storage.ReadTx) error {
		for doc, err := range d.store.Newest(tx) {
			must(t, err)
			d.Synced[lowerID(doc.ID)] = true
		}
		return nil
	}))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (d *Database) open(t testing.TB, shape Shape) {
	t.Helper()
	opts := storage.Options{
		FS: d.Disk, Dir: Dir, Now: func() time.Time { return d.now }, Rand: d.random, ManualFlush: true,
		JournalBytesMin: 64 << 10, JournalBytesMax: 1 << 20,
	}
	if shape.Key != nil {
		key := *shape.Key
		random := rand.NewChaCha8([32]byte{byte(shape.Seed)})
		sealed, err := secret.Seal(&key, random, secret.Options{})
		must(t, err)
		t.Cleanup(sealed.Destroy)
		opts.Encryption = &storage.Encryption{
			Key: sealed, Memory: secret.NewArena(secret.Options{}), Algorithm: shape.Algorithm, Random: random,
		}
	}
	var err error
	d.env, err = storage.Open(opts)
	must(t, err)
	if shape.Compress {
		d.openCompressor(t)
	}
	d.store = docstore.New(docstore.Options{
		NodeTag: "A", DatabaseID: "2ZYfAzcv8Ee+U/12oFmTJQ", Now: func() time.Time { return d.now }, Rand: d.random,
		Compression: d.compressor,
	})
	d.store.Configure(func(cfg *docpolicy.Config) {
		cfg.Compression = &docpolicy.Compression{All: shape.Compress && !shape.Compact}
		cfg.StoresCompactBodies = shape.Compact
	})
}

// commit performs n puts and deletes in one transaction.
func (d *Database) commit(t testing.TB, shape Shape, n int) {
	t.Helper()
	var committed *storage.WriteTx
	defer func() { d.train(t, committed) }()
	must(t, d.env.Update(func(tx *storage.WriteTx) error {
		committed = tx
		for range n {
			d.now = d.now.Add(time.Millisecond)
			id := fmt.Sprintf("Items/%d-É", d.random.IntN(shape.IDs))
			delete(d.Synced, lowerID(id))
			if d.random.IntN(5) == 0 {
				if _, _, err := d.store.Delete(tx, id, docstore.Any()); err != nil {
					return err
				}
				continue
			}
			doc, err := jsondoc.Parse([]byte(d.randomBody(shape)))
			if err != nil {
				return err
			}
			got, err := d.store.Put(tx, docstore.Put{ID: id, Data: doc})
			if err != nil {
				return err
			}
			d.recordVersion(got)
			d.LastWriteTx[lowerID(id)] = uint64(tx.ID())
		}
		return nil
	}))
}

func (d *Database) openCompressor(t testing.TB) {
	t.Helper()
	opts := compression.Options{
		Env: d.env, FS: d.Disk, Dir: Dir, Now: func() time.Time { return d.now }, Rand: rand.New(rand.NewPCG(d.random.Uint64(), 1)),
		ManualTraining: true, TrainAfterValues: 64, Sample: docstore.SampleBodies,
	}
	if sealer, encrypted := d.env.Sealer(); encrypted {
		opts.Sealer = sealer
	}
	var err error
	d.compressor, err = compression.Open(opts)
	must(t, err)
}

// train ends the compression session of the committed transaction tx, if it has one, so that the
// documents that tx wrote become samples. It then trains compression dictionaries on the samples.
func (d *Database) train(t testing.TB, tx *storage.WriteTx) {
	t.Helper()
	if session := d.store.TakeCompressionSession(tx); session != nil {
		session.Committed()
		_, err := d.compressor.Train()
		must(t, err)
	}
}

func lowerID(id string) string { return strings.ToLower(id) }

func (d *Database) recordVersion(doc docstore.Document) {
	k := lowerID(doc.ID)
	if d.Versions[k] == nil {
		d.Versions[k] = map[string]bool{}
	}
	d.Versions[k][string(doc.AppendJSON(nil))] = true
}

// randomBody generates a document: usually of a few hundred bytes, sometimes of a few pages, and
// rarely much larger.
func (d *Database) randomBody(shape Shape) string {
	size := 20 + d.random.IntN(1500)
	switch roll := d.random.IntN(1000); {
	case roll < shape.HugePerThousand:
		size = 100_000 + d.random.IntN(2_900_000)
	case roll < 100:
		size = 3000 + d.random.IntN(60_000)
	}
	var b strings.Builder
	fmt.Fprintf(&b, `{"n":%d,"text":"`, d.random.Int64())
	if shape.Compact { // The format gains nothing on random digits.
		b.WriteString(strings.Repeat("words that all items share ", size/50))
	}
	b.Grow(size)
	for word := make([]byte, 0, 17); b.Len() < size; {
		b.Write(append(strconv.AppendUint(word, d.random.Uint64(), 16), ' '))
	}
	b.WriteString(`","@metadata":{"@collection":"Items"}}`)
	return b.String()
}

// locate records the pages of all live documents and tombstones.
func (d *Database) locate(t testing.TB) {
	t.Helper()
	must(t, d.env.View(func(tx *storage.ReadTx) error {
		for doc, err := range d.store.Newest(tx) {
			must(t, err)
			d.Live[lowerID(doc.ID)] = LiveDocument{JSON: string(doc.AppendJSON(nil))}
		}
		rows, _ := tx.Sections("documents")
		for r, err := range rows.Rows() {
			must(t, err)
			d.locateRow(t, tx, r)
		}
		tombstones, ok := tx.Sections("tombstones")
		if !ok {
			return nil
		}
		for r, err := range tombstones.Rows() {
			must(t, err)
			d.Deleted[rowDocumentID(t, r.Data)] = r.ID.Page()
		}
		return nil
	}))
}

func (d *Database) locateRow(t testing.TB, tx *storage.ReadTx, r section.Row) {
	t.Helper()
	id := rowDocumentID(t, r.Data)
	live, ok := d.Live[id]
	if !ok {
		t.Fatalf("row of %q, which is not a live document", id)
	}
	live.SlotPage = r.ID.Page()
	live.FirstPage, live.LastPage = live.SlotPage, live.SlotPage
	p, err := tx.Page(live.SlotPage)
	must(t, err)
	data, err := section.ReadDataPage(p, live.SlotPage)
	must(t, err)
	if _, run, ok := data.Cell(r.ID.Slot()); ok && run != 0 {
		p, err := tx.Page(run)
		must(t, err)
		live.FirstPage, live.LastPage = run, run+page.No(page.RunLen(p))-1
	}
	d.Live[id] = live
}

// Open opens the environment read-only with the storage engine, so that a test can check whether it
// still opens.
func Open(disk vfs.FS) (*storage.Env, error) {
	return storage.Open(storage.Options{
		FS: disk, Dir: Dir, Now: func() time.Time { return time.Unix(2e9, 0) }, Rand: rand.New(rand.NewPCG(1, 2)), ReadOnly: true,
	})
}
