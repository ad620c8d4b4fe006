package storage

import (
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// Options configures an environment. FS, Dir and Now are required, and so is Rand if the
// environment may have to be created. In all other fields, zero selects the default.
type Options struct {
	// SavesVersions keeps lost writes detectable after a restart, with a file of two bytes for each page.
	SavesVersions bool
	// Sparse enables Env.ReleaseFreeSpace. Once that has run, it must be set at every Open.
	Sparse bool

	// Memory, which may be nil, counts the buffers of the environment under the name Database.
	Memory   *memory.Budget
	Database string

	FS     vfs.FS
	Dir    string // created if missing, provided that the permissions of its parents allow it
	Logger *slog.Logger
	Now    func() time.Time // for ages in Stats, I/O durations and commit times; no ordering depends on it
	Rand   *rand.Rand       // source of a new environment's ID

	// JournalBytesMin is the size of the first journal file. Later files double in size up to
	// JournalBytesMax. Small files are rotated often, while large ones take disk space and time to
	// prepare: zero-filling a new file costs as much as writing its records, and no old file can be
	// reused instead until the first sync. The defaults are 64 KiB and 16 MiB.
	JournalBytesMin, JournalBytesMax int64
	// CompressAboveBytes is the size above which a transaction's changes are compressed.
	// Compressing smaller ones would not save a disk block. The default is 4 KiB; a negative value
	// disables compression.
	CompressAboveBytes int
	// FlushAboveBytes is the amount of unflushed pages that triggers a background flush. Small
	// values rewrite hot pages often; large values cost memory and recovery time. The default is 64
	// MiB.
	FlushAboveBytes int64
	// FlushEvery is the time without commits after which unflushed pages are flushed regardless of
	// their size. The default is 1 s.
	FlushEvery time.Duration
	// SyncEvery is the interval at which flushed pages are made durable, which frees journals. The
	// default is 30 s. After a third of this time without commits, the environment is synced and
	// suspended; see Env.Suspended.
	SyncEvery time.Duration
	// SyncAboveBytes is the uncompressed size of journal records that forces a flush and a sync. It
	// limits the replayed log and the journals' disk space to about twice this value. The default
	// is 128 MiB, or twice FlushAboveBytes if that is more: half of SyncAboveBytes also triggers a
	// flush, and should not do so before FlushAboveBytes does.
	SyncAboveBytes int64
	// SlowIOAfter is the duration after which a write or sync, finished or not, is counted and
	// logged as slow. Small values cause false alarms on cheap disks; with large values, users
	// notice a hanging disk first. The default is 1 s.
	SlowIOAfter time.Duration
	// OldReaderAfter is how long a read transaction may stay open after its snapshot was superseded
	// before it is logged. Such a reader retains page versions in memory and journals on disk.
	// Small values flag legitimate long scans; with large ones, memory may reach its limit first.
	// The default is 30 s; a negative value disables the message.
	OldReaderAfter time.Duration
	// RenewSnapshotBytes is how much a long scan reads before it moves to the newest snapshot; see
	// ReadTx.Renew. With small values a scan spans more snapshots; large values retain more pages.
	// The default is 32 MiB, or 16 MiB on 32-bit platforms.
	RenewSnapshotBytes int64
	// MaxUnflushedBytes limits the memory of page versions that are unflushed or retained for
	// readers, and also the changes of one transaction. Above the limit, Write flushes first, and
	// fails if that does not help. The default is 1 GiB.
	MaxUnflushedBytes int64

	// DeleteReserveBytesMax limits the space in the data file that is reserved for transactions
	// that delete data on a full disk; see WriteTx.UseDeleteReserve. Small files reserve less. By
	// default, nothing is reserved.
	DeleteReserveBytesMax int64

	// BackupJournalBytesMax limits the journals that a LogHold may retain beyond what recovery
	// needs. A hold is also limited to a quarter of the available disk space. With small values,
	// every outage of the backup target interrupts a continuous backup. The default is 10 GiB.
	BackupJournalBytesMax int64

	// PoolBytesMax limits the memory of released page buffers that are kept for reuse. Small values
	// cause more allocations under load. The default is 64 MiB.
	PoolBytesMax int64

	// NoMmap makes transactions read pages into their own memory instead of mapping the data
	// file, at the cost of a system call per page. It is meant for address spaces that are too
	// small for a mapping. It is always set on 32-bit platforms, and with Encryption.
	NoMmap bool
	// TxPageBytesMax limits the pages that one transaction may pin if the file is not mapped. Reads
	// beyond the limit use slower weak frames. The default is 256 MiB, or 64 MiB on 32-bit
	// platforms.
	TxPageBytesMax int64
	// TxCacheBytes limits the unpinned pages that one transaction caches; see ReadTx.ReleasePages.
	// The default is 1 MiB.
	TxCacheBytes int64

	// Encryption must be set if and only if the environment is encrypted, or is to be created
	// encrypted; see KeyError.
	Encryption *Encryption

	// ReadOnly opens an existing environment without modifying it. Journal records are applied in
	// memory only, and Write is refused.
	ReadOnly bool
	// IgnoreInvalidJournal recovers up to the first invalid journal record, even if later
	// transactions follow it. It is an administrator's last resort: the later transactions are
	// lost, and reads may see pages that contain some of their changes.
	IgnoreInvalidJournal bool
	// KeepFilesOpen prevents a suspended environment from closing its files, so that a write does not
	// depend on free file descriptors.
	KeepFilesOpen bool
	// ManualFlush disables the background goroutines. The caller then calls Flush and Sync, and a
	// commit that needs a new journal file prepares it itself.
	ManualFlush bool

	unmetered bool // disables I/O metering, for the benchmark that measures its cost
}

// withDefaults returns o with the defaults filled in. It panics if a required field is missing.
func (o Options) withDefaults() Options {
	invariant.Assert(o.FS != nil && o.Dir != "" && o.Now != nil, "storage.Options needs FS, Dir and Now")
	invariant.Assert(o.Encryption == nil || (o.Encryption.Key != nil && o.Encryption.Memory != nil && o.Encryption.Random != nil),
		"storage.Encryption needs Key, Memory and Random")
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	setDefault(&o.JournalBytesMin, 64<<10)
	setDefault(&o.JournalBytesMax, 16<<20)
	setDefault(&o.FlushAboveBytes, 64<<20)
	setDefault(&o.SyncAboveBytes, max(128<<20, 2*o.FlushAboveBytes))
	setDefault(&o.MaxUnflushedBytes, 1<<30)
	setDefault(&o.BackupJournalBytesMax, 10<<30)
	setDefault(&o.FlushEvery, time.Second)
	setDefault(&o.SyncEvery, 30*time.Second)
	setDefault(&o.SlowIOAfter, iometrics.DefaultSlowAfter)
	setDefault(&o.CompressAboveBytes, 4<<10)
	setDefault(&o.OldReaderAfter, 30*time.Second)
	setDefault(&o.RenewSnapshotBytes, defaultRenewSnapshotBytes)
	setDefault(&o.PoolBytesMax, poolBytesMax)
	setDefault(&o.TxPageBytesMax, txPageBytesMax)
	setDefault(&o.TxCacheBytes, 1<<20)
	o.NoMmap = o.NoMmap || mappingForbidden || o.Encryption != nil
	o.JournalBytesMin = (o.JournalBytesMin + journalBytesUnit - 1) / journalBytesUnit * journalBytesUnit
	o.JournalBytesMax = max(o.JournalBytesMin, o.JournalBytesMax/journalBytesUnit*journalBytesUnit)
	return o
}

func setDefault[T int | int64 | time.Duration](field *T, value T) {
	if *field == 0 {
		*field = value
	}
}
