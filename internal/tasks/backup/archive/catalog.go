package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Catalog describes the contents of a target, as far as its listing and its manifests show them.
type Catalog struct {
	Backups    []*Backup    // oldest first
	Logs       []*LogFolder // oldest first
	Unreadable []Unreadable
	Unclaimed  []UnclaimedFiles
	Other      []objstore.Object // all other files: each chain's README.txt, and files that Rookery did not write
}

// Backup is a backup whose manifest was read.
type Backup struct {
	Manifest
	File Object // the manifest file
	// Faults lists the files that are missing or have the wrong size. Other damage shows only when
	// a file is read.
	Faults []*DamagedError
}

// LogFolder is the shipped log of one timeline.
type LogFolder struct {
	ID       ID
	Folder   string
	Timeline *Timeline     // nil if the timeline file is missing or unreadable; the log can be restored without it
	File     Object        // the timeline file; zero if there is none
	Files    []LogFile     // sorted by First, then Last
	Cluster  []ClusterFile // the files of cluster data, sorted by Index
	// Faults lists the files whose size differs from the size in their name.
	Faults []*DamagedError
}

// Unreadable is a manifest or a timeline file that cannot be used.
type Unreadable struct {
	ID   ID
	Name string
	// Timeline is true for a timeline file, and false for a manifest.
	Timeline bool
	Err      error // *DamagedError, *KeyError or *NewerFormatError
}

// UnclaimedFiles holds the files of one backup that no manifest names. The backup is still running,
// was interrupted, or has a lost or unreadable manifest.
type UnclaimedFiles struct {
	ID     ID
	Folder string
	Files  []objstore.Object
}

// List lists a target and reads each manifest and timeline file in it, but no other file. The
// target may be the folder of one chain, or contain chains at any depth. A file that is damaged or
// needs another key is not an error, and is reported in the catalog.
func List(ctx context.Context, t objstore.Target, key *Key) (*Catalog, error) {
	return list(ctx, t, key, func(string) bool { return true })
}

// ListOwn is like List, but includes only the folders created by the given owner's task. A copy of
// such a folder, in a subfolder or under another name, does not belong to the task, which must not
// count it, add to it or delete it.
func ListOwn(ctx context.Context, t objstore.Target, key *Key, owner Owner) (*Catalog, error) {
	var lastFolder string // isOwn is cached for this folder, because the listing is grouped by folder
	var isOwn bool
	return list(ctx, t, key, func(name string) bool {
		if folder, _, _ := strings.Cut(name, "/"); folder != lastFolder {
			lastFolder, isOwn = folder, isOwnFolder(owner, folder)
		}
		return isOwn
	})
}

// lister classifies the names of a listing to build a Catalog.
type lister struct {
	Catalog
	logs          map[string]*LogFolder
	unclaimed     map[string]*UnclaimedFiles // by folder and ID
	metadataFiles []metadataFile
}

// metadataFile is a manifest or a timeline file in a listing. log is set for a timeline file, and
// backup for a manifest once it has been read.
type metadataFile struct {
	id     ID
	name   string
	log    *LogFolder
	backup *Backup
	err    error
}

func list(ctx context.Context, t objstore.Target, key *Key, include func(name string) bool) (*Catalog, error) {
	l := lister{logs: map[string]*LogFolder{}, unclaimed: map[string]*UnclaimedFiles{}}
	count := 0
	for o, err := range t.List(ctx, "") {
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", t.Location(), err)
		}
		if !include(o.Name) {
			continue
		}
		if count++; count > FilesMax {
			return nil, &TooLargeError{What: "files in " + t.Location(), Max: FilesMax}
		}
		l.add(o)
	}
	if err := l.readMetadataFiles(ctx, t, key); err != nil {
		return nil, err
	}
	for _, b := range l.Backups {
		if err := l.claim(ctx, t, b); err != nil {
			return nil, err
		}
	}
	l.finish()
	return &l.Catalog, nil
}

// add classifies one listed file by its name. Each file of a backup, other than its manifest,
// starts out as unclaimed; lister.claim removes it from that group if a manifest names it.
func (l *lister) add(o objstore.Object) {
	folder, base := parentFolder(o.Name), path.Base(o.Name)
	if id, ending, ok := cutID(base); ok {
		if !isManifestSuffix(ending) {
			l.addUnclaimed(id, folder, o)
		} else {
			l.metadataFiles = append(l.metadataFiles, metadataFile{id: id, name: o.Name})
		}
		return
	}
	if base == timelineFile {
		if log := l.logFolder(folder); log != nil {
			l.metadataFiles = append(l.metadataFiles, metadataFile{id: log.ID, name: o.Name, log: log})
			return
		}
	}
	if log := l.logFolder(parentFolder(folder)); log != nil && log.add(o, base) {
		return
	}
	if id, ending, ok := cutID(path.Base(folder)); ok && (ending == pagesSuffix || ending == tailSuffix) {
		l.addUnclaimed(id, parentFolder(folder), o)
		return
	}
	l.Other = append(l.Other, o)
}

func (l *lister) addUnclaimed(id ID, folder string, o objstore.Object) {
	key := join(folder, string(id))
	if l.unclaimed[key] == nil {
		l.unclaimed[key] = &UnclaimedFiles{ID: id, Folder: folder}
	}
	l.unclaimed[key].Files = append(l.unclaimed[key].Files, o)
}

// logFolder returns the LogFolder for folder, creating it on first use. It returns nil if the
// folder does not belong to a timeline.
func (l *lister) logFolder(folder string) *LogFolder {
	if log, ok := l.logs[folder]; ok {
		return log
	}
	var log *LogFolder
	if id, ending, ok := cutID(path.Base(folder)); ok && strings.HasSuffix(ending, timelineSuffix) {
		log = &LogFolder{ID: id, Folder: folder}
		l.Logs = append(l.Logs, log)
	}
	l.logs[folder] = log
	return log
}

// add adds o if it is a log file or a file of cluster data, and reports whether it is.
func (f *LogFolder) add(o objstore.Object, base string) bool {
	var expected Object
	if file, ok := parseLogName(o.Name, base); ok {
		f.Files, expected = append(f.Files, file), file.Object
	} else if file, ok := parseClusterName(o.Name, base); ok {
		f.Cluster, expected = append(f.Cluster, file), file.Object
	} else {
		return false
	}
	if o.Size != expected.Size {
		f.Faults = append(f.Faults, expected.sizeError(o.Size))
	}
	return true
}

// readMetadataFiles reads the manifests and timeline files with up to listFetchers goroutines, and
// fills in l.Backups and l.Unreadable. Each goroutine stops at its first error from the target,
// which it stores in its own element of failures.
func (l *lister) readMetadataFiles(ctx context.Context, t objstore.Target, key *Key) error {
	var wg sync.WaitGroup
	failures := make([]error, min(listFetchers, len(l.metadataFiles)))
	for worker := range failures {
		wg.Go(func() {
			for i := worker; i < len(l.metadataFiles) && failures[worker] == nil; i += len(failures) {
				failures[worker] = l.metadataFiles[i].read(ctx, t, key)
			}
		})
	}
	wg.Wait()
	for _, d := range l.metadataFiles {
		if d.err != nil {
			l.Unreadable = append(l.Unreadable, Unreadable{ID: d.id, Name: d.name, Timeline: d.log != nil, Err: d.err})
		} else if d.backup != nil {
			l.Backups = append(l.Backups, d.backup)
		}
	}
	return cmp.Or(failures...)
}

// read fetches and decodes the file. It returns an error only if the target fails. If the file
// cannot be decoded, read stores that error in d.err and returns nil.
func (d *metadataFile) read(ctx context.Context, t objstore.Target, key *Key) error {
	b, err := fetchMetadataFile(ctx, t, d.name)
	if isMissing(err) { // retention has deleted it since the listing
		return nil
	}
	if err != nil {
		return err
	}
	if d.log != nil {
		d.log.File = Describe(d.name, b)
		d.log.Timeline, d.err = DecodeTimeline(d.name, b, key)
		return nil
	}
	var m *Manifest
	if m, d.err = DecodeManifest(d.name, b, key); d.err == nil {
		d.backup = &Backup{Manifest: *m, File: Describe(d.name, b)}
	}
	return nil
}

// fetchMetadataFile reads a manifest or timeline file, whose size and hash are not known in
// advance. It returns at most ManifestBytesMax+1 bytes, so a longer file later fails the check of
// its hash.
func fetchMetadataFile(ctx context.Context, t objstore.Target, name string) ([]byte, error) {
	r, err := t.Get(ctx, name, 0, -1)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", describeFile(name), err)
	}
	b, err := io.ReadAll(io.LimitReader(r, ManifestBytesMax+1))
	if err = errors.Join(err, r.Close()); err != nil {
		return nil, fmt.Errorf("read %s: %w", describeFile(name), err)
	}
	return b, nil
}

// claim removes the files of a backup from the unclaimed files, and records a fault for each one
// that is missing or has the wrong size.
func (l *lister) claim(ctx context.Context, t objstore.Target, b *Backup) error {
	unclaimed := cmp.Or(l.unclaimed[join(b.Folder, string(b.ID))], &UnclaimedFiles{})
	sizes := make(map[string]int64, len(unclaimed.Files))
	for _, o := range unclaimed.Files {
		sizes[o.Name] = o.Size
	}
	inManifest := map[string]bool{}
	for _, o := range b.Objects() {
		size, listed := sizes[o.Name]
		inManifest[o.Name] = true
		if listed && size != o.Size {
			b.Faults = append(b.Faults, o.sizeError(size))
		}
		if listed {
			continue
		}
		if len(b.Faults) < probesMax { // check by name: the listing may predate the upload of the file
			exists, err := Exists(ctx, t, o.Name)
			if err != nil {
				return err
			}
			if exists {
				continue
			}
		}
		b.Faults = append(b.Faults, &DamagedError{Name: o.Name, Damage: Missing})
	}
	unclaimed.Files = slices.DeleteFunc(unclaimed.Files, func(o objstore.Object) bool { return inManifest[o.Name] })
	return nil
}

// Exists reports whether a file exists by opening it, which is more reliable than a listing.
func Exists(ctx context.Context, t objstore.Target, name string) (bool, error) {
	r, err := t.Get(ctx, name, 0, -1)
	if isMissing(err) {
		return false, nil
	}
	if err != nil {
		return false, readError(name, err)
	}
	return true, r.Close()
}

// finish adds the files that no manifest has claimed to the catalog, and sorts all of the catalog's
// lists.
func (l *lister) finish() {
	for _, group := range l.unclaimed {
		if len(group.Files) > 0 {
			l.Unclaimed = append(l.Unclaimed, *group)
		}
	}
	slices.SortFunc(l.Unclaimed, func(a, b UnclaimedFiles) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Folder, b.Folder)) })
	slices.SortFunc(l.Backups, func(a, b *Backup) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Folder, b.Folder)) })
	slices.SortFunc(l.Unreadable, func(a, b Unreadable) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Name, b.Name)) })
	slices.SortFunc(l.Logs, func(a, b *LogFolder) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Folder, b.Folder)) })
	for _, log := range l.Logs {
		slices.SortFunc(log.Files, func(a, b LogFile) int { return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last)) })
		slices.SortFunc(log.Cluster, func(a, b ClusterFile) int { return cmp.Compare(a.Index, b.Index) })
	}
}

// Log returns the shipped log of the named timeline, or nil. If the target has several copies of
// the timeline's folder, Log returns the one that extends furthest, and among those the one with
// the most intact log files.
func (c *Catalog) Log(timeline string) (best *LogFolder) {
	for _, log := range c.Logs {
		if log.ID.Short() == timeline && (best == nil || slices.Compare(log.rank(), best.rank()) > 0) {
			best = log
		}
	}
	return best
}

// rank returns the values by which Catalog.Log compares copies of a log: the last transaction, the
// last index of cluster data, and the number of log files less the number of faults.
func (f *LogFolder) rank() []uint64 {
	var tx, index uint64
	if n := len(f.Files); n > 0 {
		tx = uint64(f.Files[n-1].Last)
	}
	if n := len(f.Cluster); n > 0 {
		index = f.Cluster[n-1].Index
	}
	return []uint64{tx, index, uint64(len(f.Files) - min(len(f.Faults), len(f.Files)))}
}

// ReadmeName returns the name of the README.txt in a chain's folder.
func ReadmeName(folder string) string { return join(folder, readmeFile) }

// WithFaults returns a copy of the catalog with its faults replaced.
func (c *Catalog) WithFaults(faults ...*DamagedError) *Catalog {
	result := *c
	result.Backups, result.Logs = nil, nil
	faultsWithPrefix := func(prefix string) []*DamagedError {
		return slices.DeleteFunc(slices.Clone(faults), func(f *DamagedError) bool { return !strings.HasPrefix(f.Name, prefix) })
	}
	for _, b := range c.Backups {
		result.Backups = append(result.Backups, &Backup{Manifest: b.Manifest, File: b.File, Faults: faultsWithPrefix(b.nameWithSuffix("."))})
	}
	for _, log := range c.Logs {
		copied := *log
		copied.Faults = faultsWithPrefix(log.Folder + "/")
		result.Logs = append(result.Logs, &copied)
	}
	return &result
}
