package storage_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// backupFixture is an environment under a random workload, together with a backup of it. The backup
// consists of a chain of exports, of which the first is full and the others are incremental, and
// the log records since the start of the last export.
type backupFixture struct {
	t        *testing.T
	random   *rand.Rand
	disk     *memfs.FS
	opts     storage.Options
	env      *storage.Env
	workload *storagetest.Workload
	// digests holds the expected digest of the contents after each transaction.
	digests               map[storage.TxID]uint64
	noCommitsDuringExport bool // if set, readExport makes no commits between its reads

	pages   []exportedPages // pages of all exports in the chain, oldest export first
	header  []byte
	start   storage.LogPoint // start of the last export
	shipped storage.LogPoint // the last record in the backup, or start if there is none
	log     [][]byte         // the records after start
}

type exportedPages struct {
	no    storage.PageNo
	bytes []byte
}

// pageModes lists the ways of storing and reading pages.
var pageModes = map[string]func(*storage.Options){
	"plain":      func(*storage.Options) {},
	"no mapping": func(o *storage.Options) { o.NoMmap = true },
	"encrypted":  func(o *storage.Options) { o.Encryption = storagetest.Encryption(crypt.PreferredAlgorithm(), 1) },
}

func newBackupFixture(t *testing.T, seed uint64, disk *memfs.FS, configure func(*storage.Options)) *backupFixture {
	t.Helper()
	b := &backupFixture{
		t: t, random: rand.New(rand.NewPCG(seed, 7)), disk: disk, opts: storagetest.Options(disk),
		workload: storagetest.NewWorkload(seed), digests: map[storage.TxID]uint64{},
	}
	configure(&b.opts)
	b.open()
	b.digests[b.env.LastCommit().Tx] = b.workload.Digest()
	t.Cleanup(func() { b.env.Close() })
	return b
}

func (b *backupFixture) open() {
	b.t.Helper()
	var err error
	b.opts.FS = b.disk
	b.env, err = storage.Open(b.opts)
	must(b.t, err)
}

// restart closes the environment, or simulates a power cut, and reopens it.
func (b *backupFixture) restart(crash bool) {
	b.t.Helper()
	if modes := memfs.CrashModes(); crash {
		b.disk = b.disk.AfterCrash(modes[b.random.IntN(len(modes))], b.random.Uint64())
	}
	must(b.t, b.env.Close())
	b.open()
}

// write makes the given number of commits, with random flushes and syncs in between.
func (b *backupFixture) write(commits int) {
	b.t.Helper()
	for range commits {
		must(b.t, b.workload.Commit(b.env))
		b.digests[b.env.LastCommit().Tx] = b.workload.Digest()
		if b.random.IntN(2) == 0 {
			must(b.t, b.env.Flush())
		}
		if b.random.IntN(4) == 0 {
			must(b.t, b.env.Sync())
		}
	}
}

// export adds an export to the backup chain, with commits between its reads.
func (b *backupFixture) export() {
	b.t.Helper()
	if b.header != nil && !b.env.DescendsFrom(b.start) {
		b.t.Fatalf("the environment does not descend from its export at transaction %d", b.start.Tx)
	}
	x, err := b.env.Export()
	must(b.t, err)
	defer x.Close()
	b.readExport(x)
}

// readExport adds the pages of x to the chain. It replaces the saved header with the header of x,
// and the saved log with the tail of x: the records committed between the start of the export and
// the end of its pages. It then places a LogHold on the log after that tail.
func (b *backupFixture) readExport(x *storage.Export) {
	b.t.Helper()
	for {
		no, pages, err := x.Next(b.start.Tx, make([]byte, 0, b.random.IntN(12)*page.SizeBytes))
		if errors.Is(err, io.EOF) {
			break
		}
		must(b.t, err)
		if len(pages) > 0 {
			b.pages = append(b.pages, exportedPages{no, pages})
		}
		if !b.noCommitsDuringExport && b.random.IntN(3) == 0 {
			b.write(b.random.IntN(3))
			x.DropWindow()
		}
	}
	b.header, b.start, b.shipped, b.log = x.Header(), x.Start(), x.Start(), nil
	for r, err := range x.Tail() {
		must(b.t, err)
		b.addRecord(r)
	}
	_, err := b.env.HoldLog("log", b.shipped)
	must(b.t, err)
}

func (b *backupFixture) addRecord(r storage.LogRecord) {
	b.t.Helper()
	if r.Tx != b.shipped.Tx+1 || r.Prev != b.shipped.Hash || !r.Time.Equal(b.opts.Now()) {
		b.t.Fatalf("got record %+v, want the successor of %+v, with the time of the test's clock", r.LogPoint, b.shipped)
	}
	b.log, b.shipped = append(b.log, bytes.Clone(r.Bytes)), r.LogPoint
}

// shipLog reads the new log records, and advances the hold to a random one of them.
func (b *backupFixture) shipLog() {
	b.t.Helper()
	hold, err := b.env.HoldLog("log", b.shipped)
	must(b.t, err)
	points := []storage.LogPoint{b.shipped}
	for r, err := range hold.Records() {
		must(b.t, err)
		b.addRecord(r)
		points = append(points, r.LogPoint)
	}
	must(b.t, hold.Advance(points[b.random.IntN(len(points))]))
	if last := b.env.LastCommit(); b.shipped != last {
		b.t.Fatalf("the log ends at %+v, the last commit is %+v", b.shipped, last)
	}
}

// assemble builds an environment on disk from the chain and the given number of log records.
func (b *backupFixture) assemble(disk vfs.FS, records int) error {
	a, err := storage.NewAssembly(disk, storagetest.Dir)
	if err != nil {
		return err
	}
	defer a.Abort()
	for _, p := range b.pages {
		if err := a.WritePages(p.no, p.bytes); err != nil {
			return err
		}
	}
	for _, r := range b.log[:records] {
		if err := a.AddRecord(r); err != nil {
			return err
		}
	}
	return a.Finish(b.header)
}

// wantRestored opens the assembled environment, checks its contents, and writes to it.
func (b *backupFixture) wantRestored(disk vfs.FS, records int) {
	b.t.Helper()
	opts := b.opts
	opts.FS = disk
	if b.random.IntN(2) == 0 {
		opts.MaxUnflushedBytes = 64 << 10 // forces recovery to spill pages
	}
	env, err := storage.Open(opts)
	must(b.t, err)
	defer env.Close()
	want := b.start.Tx + storage.TxID(records)
	must(b.t, env.View(func(tx *storage.ReadTx) error {
		got, err := storagetest.ReadDigest(tx)
		if tx.ID() != want || got != b.digests[want] {
			b.t.Errorf("restored to transaction %d with digest %x, want %d with %x", tx.ID(), got, want, b.digests[want])
		}
		return err
	}))
	must(b.t, env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("after the restore")
		if err != nil {
			return err
		}
		return tree.Put([]byte("key"), nil)
	}))
	storagetest.Check(b.t, env)
}

// checkRestore restores the chain and the given number of log records to a new disk, and checks the
// result.
func (b *backupFixture) checkRestore(records int) {
	b.t.Helper()
	disk := memfs.New(memfs.WithoutCrashTracking())
	must(b.t, b.assemble(disk, records))
	b.wantRestored(disk, records)
}

// Each of three rounds adds an export and restores to the end of its tail. It then ships more of
// the log, across restarts and power cuts, and restores to a random commit in that log.
func TestExport_ChainAndLogRestoreToChosenCommit(t *testing.T) {
	seeds := uint64(12)
	if testing.Short() {
		seeds = 1
	}
	for mode, configure := range pageModes {
		for seed := range seeds {
			t.Run(fmt.Sprintf("%s/seed=%d", mode, seed), func(t *testing.T) {
				// len(mode) gives each page mode its own seeds.
				b := newBackupFixture(t, seed*3+uint64(len(mode)%3), memfs.New(), configure)
				b.write(b.random.IntN(30 + 20*int(seed)))
				for range 3 {
					b.export()
					tailRecords := len(b.log)
					b.checkRestore(tailRecords)
					for range 3 {
						b.write(b.random.IntN(8))
						if b.random.IntN(2) == 0 {
							b.restart(b.random.IntN(2) == 0)
						}
						b.shipLog()
					}
					b.checkRestore(tailRecords + b.random.IntN(len(b.log)-tailRecords+1))
				}
			})
		}
	}
}

// Pages that were modified and then freed during the export are missing from the copy, so recovery
// applies their changes to zeros, which leaves them without a page number. If recovery encrypted
// them in that state, all would be sealed as page 0, with the same key and nonce.
func TestRecovery_DoesNotEncryptPagesWithoutHeader(t *testing.T) {
	b := newBackupFixture(t, 0, memfs.New(), pageModes["encrypted"])
	fill := func(value byte) func(*storage.WriteTx) error {
		return func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("passing")
			for i := 0; i < 200 && err == nil; i++ {
				err = tree.Put([]byte{byte(i)}, bytes.Repeat([]byte{value}, 1000))
			}
			return err
		}
	}
	must(t, b.env.Update(fill(1)))
	x, err := b.env.Export()
	must(t, err)
	defer x.Close()
	must(t, b.env.Update(fill(2)))
	must(t, b.env.Update(func(tx *storage.WriteTx) error { return tx.Drop("passing") }))
	must(t, b.env.Flush())
	b.noCommitsDuringExport = true
	b.readExport(x)
	b.opts.FS, b.opts.MaxUnflushedBytes = memfs.New(), 64<<10
	must(t, b.assemble(b.opts.FS, len(b.log)))
	storagetest.OpenWith(t, b.opts)
	data, err := vfs.ReadFile(b.opts.FS, storagetest.Dir+"/data")
	must(t, err)
	for no := 0; len(data) > 0; no, data = no+1, data[page.SizeBytes:] {
		if page.Number(data) == 0 && page.StoredChecksum(data) != 0 {
			t.Fatalf("page %d is encrypted as page 0", no)
		}
	}
}

// BenchmarkExport reads 64 MiB from the page cache, with the buffer size that backups use.
func BenchmarkExport(b *testing.B) {
	for _, mode := range []string{"plain", "encrypted"} {
		b.Run(mode, func(b *testing.B) {
			opts := storagetest.InMemory()
			opts.FS, opts.Dir = vfs.OS(), b.TempDir()
			pageModes[mode](&opts)
			env := storagetest.NewEnvWith(b, opts)
			defer env.Close()
			env.MustUpdate(b, func(tx *storage.WriteTx) error {
				tree, err := tx.WriteTree("values")
				for i := 0; i < 64<<10 && err == nil; i++ {
					err = tree.Put([]byte{byte(i >> 8), byte(i)}, make([]byte, 1000))
				}
				return err
			})
			buf := make([]byte, 64<<10)
			for b.Loop() {
				x, err := env.Export()
				for err == nil {
					_, _, err = x.Next(0, buf)
				}
				if !errors.Is(err, io.EOF) {
					b.Fatal(err)
				}
				b.SetBytes(x.ReadBytes())
				x.Close()
			}
		})
	}
}
