package restore

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"io"
	"strings"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Location is an open target that holds any number of backups, together with its catalog. The
// caller must call Close.
type Location struct {
	Target  objstore.Target
	Key     *archive.Key // nil if none was given
	Catalog *archive.Catalog

	source Source
	file   string // the name of the backup file, if the Source refers to a file instead of a folder
	pin    *pin
}

// Options specifies how to access a Source.
type Options struct {
	Open objstore.Opener
	// ResolveTask returns the target and the key of a backup task, and the ID of its database. If
	// Task is nil, Source.FromTask is rejected.
	ResolveTask func(ctx context.Context, from TaskSource) (d objstore.Destination, key *archive.Key, databaseID string, err error)
	// If Pins is not nil, the backup that Location.Find chooses is pinned there until
	// Location.Close, so that retention does not delete it.
	Pins *Pins
}

// Open lists the backups at s, and reads their manifests. An empty or missing folder is not an
// error.
func Open(ctx context.Context, o Options, s Source) (*Location, error) {
	if err := s.validate(); err != nil {
		return nil, err
	}
	loc := &Location{source: s}
	d, err := loc.locate(ctx, o)
	if err != nil {
		return nil, err
	}
	if text := s.BackupEncryptionSettings.Key; text != "" {
		if loc.Key, err = archive.ParseKey(text); err != nil {
			return nil, err
		}
	}
	if loc.Target, err = o.Open(ctx, d); err != nil {
		return nil, err
	}
	loc.pin = o.Pins.acquire()
	if loc.Catalog, err = archive.List(ctx, loc.Target, loc.Key); err != nil {
		return nil, errors.Join(err, loc.Close())
	}
	return loc, nil
}

// locate returns the settings (objstore.Destination) of the target that the Source refers to. If
// the Source names a task, locate also takes that task's key, and makes that task's database the
// default for SourceDatabase.
func (loc *Location) locate(ctx context.Context, o Options) (d objstore.Destination, err error) {
	switch {
	case loc.source.FromTask == nil:
		d, loc.file, err = loc.source.Destination()
	case o.ResolveTask == nil:
		err = Invalidf("FromTask needs a server")
	default:
		var id string
		d, loc.Key, id, err = o.ResolveTask(ctx, *loc.source.FromTask)
		loc.source.SourceDatabase = cmp.Or(loc.source.SourceDatabase, id)
	}
	return d, err
}

// Close releases the pin and closes the connections to the target.
func (loc *Location) Close() error {
	loc.pin.release()
	return loc.Target.Close()
}

// Find returns the path to the point that the Source specifies. It returns the same errors as
// plan.Find.
func (loc *Location) Find() (plan.RestorePath, error) {
	pointInTime, err := loc.source.parsePointInTime()
	if err != nil {
		return plan.RestorePath{}, err
	}
	p, err := plan.Find(loc.Catalog, plan.Request{
		Database: loc.source.SourceDatabase, Timeline: loc.source.Timeline, Time: pointInTime, Tx: storage.TxID(loc.source.Transaction),
		LastFileName: loc.selectedFileName(),
		OrEarlier:    loc.source.OrEarlier,
	})
	if err == nil {
		loc.pin.resolve(p.Last().ID)
	}
	return p, err
}

// selectedFileName returns the name of the backup that the Source selects, if any. A location that
// is a file selects that file, unless another point is given.
func (loc *Location) selectedFileName() string {
	if loc.source.PointInTime != "" || loc.source.Transaction != 0 {
		return ""
	}
	return cmp.Or(loc.source.LastFileNameToRestore, loc.file)
}

// DatabaseKey fills key with the database's own key, which encrypts the pages of a snapshot of an
// encrypted database. The caller clears key after use.
//
// A backup that is not itself encrypted cannot contain the database's key. In that case
// BackupEncryptionSettings.Key is taken to be the database's key, and only reading the pages shows
// whether it is right.
func (loc *Location) DatabaseKey(p plan.RestorePath, key *[archive.KeyBytes]byte) error {
	if wrapped := p.Last().DatabaseKey; len(wrapped) > 0 {
		return loc.Key.Unwrap(key, wrapped)
	}
	if loc.source.BackupEncryptionSettings.Key == "" {
		return Invalidf("this is a snapshot of an encrypted database, and does not contain its key: give the key "+
			"of database %q as BackupEncryptionSettings.Key",
			p.Last().Database)
	}
	return ParseKey(key, loc.source.BackupEncryptionSettings.Key, "BackupEncryptionSettings.Key")
}

// ParseKey parses the key in the named property of a request. Its error never quotes the text.
func ParseKey(key *[archive.KeyBytes]byte, text, property string) error {
	raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	defer clear(raw)
	if err != nil || len(raw) != len(key) {
		return Invalidf("%s must be 32 bytes in base64 (44 characters)", property)
	}
	copy(key[:], raw)
	return nil
}

// ClusterData calls add for each file of p's cluster data: a full file, then deltas. There are no
// files if the backup was taken without a cluster.
func (loc *Location) ClusterData(ctx context.Context, p plan.RestorePath, add func(io.Reader) error) error {
	key := loc.decryptionKey(p.Last())
	for _, f := range p.Cluster {
		data, err := archive.ReadClusterFile(ctx, loc.Target, key, f)
		if err == nil {
			err = add(bytes.NewReader(data))
		}
		if err != nil {
			return err
		}
	}
	if backupCluster := p.Last().Cluster; backupCluster != nil && len(p.Cluster) == 0 {
		r, err := archive.OpenStream(ctx, loc.Target, key, *backupCluster)
		if err != nil {
			return err
		}
		return errors.Join(DrainAndCheck(r, add(r)), r.Close())
	}
	return nil
}

// LaterClusterData calls add for each file of p.LaterCluster. It skips damaged files, because the
// restore can proceed without them and reports any data that is then missing.
func (loc *Location) LaterClusterData(ctx context.Context, p plan.RestorePath, add func(io.Reader) error) error {
	for _, f := range p.LaterCluster {
		data, err := archive.ReadClusterFile(ctx, loc.Target, loc.decryptionKey(p.Last()), f)
		if err == nil {
			err = add(bytes.NewReader(data))
		}
		if _, damaged := errors.AsType[*archive.DamagedError](err); err != nil && !damaged {
			return err
		}
	}
	return nil
}

// DrainAndCheck reads the rest of the backup file r, after an operation has read from r and
// returned err. It returns the error to report. A file's hash is verified only at its end, so
// damage may first surface as an obscure error of the operation. In that case DrainAndCheck returns
// the *archive.DamagedError, which names the file, instead of err.
func DrainAndCheck(r io.Reader, err error) error {
	_, drainErr := io.Copy(io.Discard, r)
	if _, damaged := errors.AsType[*archive.DamagedError](drainErr); damaged || err == nil {
		return drainErr
	}
	return err
}

// OpenExport opens the export of one of a path's logical backups. The reader ends with an
// *archive.DamagedError if the file differs from what was written.
func (loc *Location) OpenExport(ctx context.Context, backup *archive.Backup) (io.ReadCloser, error) {
	return archive.OpenStream(ctx, loc.Target, loc.decryptionKey(backup), *backup.Export)
}

func (loc *Location) decryptionKey(backup *archive.Backup) *archive.Key {
	if !backup.Encrypted {
		return nil
	}
	return loc.Key
}
