package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
)

// logicalBackup is one logical backup in progress. The export is a single file that is spooled and
// then uploaded, so an interrupted one starts over.
type logicalBackup struct {
	*backupRun
	uploads  []*targetUpload
	manifest archive.Manifest
	spool    *spool
	stream   *archive.StreamWriter
	cluster  *clusterCapture
}

func (u *backupRun) writeLogical(ctx context.Context, uploads []*targetUpload, timeline *archive.Timeline) {
	x := &logicalBackup{backupRun: u, uploads: uploads, manifest: u.newManifest(uploads, timeline)}
	err := x.write(ctx)
	x.close()
	if is[*logical.FullNeededError](err) && uploads[0].parent != nil {
		u.o.Logger.Info("taking a full backup instead of an incremental one", "reason", err)
		for _, up := range uploads {
			up.parent, up.result.Method, u.progress.Full = nil, MethodFull, true
		}
		u.writeLogical(ctx, uploads, timeline)
	} else if err != nil {
		failUploads(uploads, err)
	}
}

// holdsTombstones reports whether the task retains tombstones for its next incremental logical
// backup.
func (r *Runner) holdsTombstones() bool {
	return r.c.Kind == archive.Logical && r.c.Incremental && r.c.TaskID != 0
}

func (x *logicalBackup) write(ctx context.Context) error {
	result, err := x.read(ctx)
	if err != nil {
		return err
	}
	if result.Unchanged && x.hasClusterData(x.uploads[0]) {
		for _, up := range x.uploads {
			x.finishWithoutFiles(up, MethodUnchanged)
		}
		return nil
	}
	m := &x.manifest
	stream, err := x.stream.Finish()
	if err != nil {
		return err
	}
	if m.Resume, err = json.Marshal(result.Point); err != nil {
		return err
	}
	stream.Name = m.ExportName()
	m.Export, m.Finished = &stream, x.o.Now()
	m.Counts = map[string]int64{"Documents": result.Counts.Documents, "Revisions": result.Counts.Revisions, "Versions": result.Counts.Versions}
	x.cluster.addTo(m)
	x.beginStage(StageUploading, 0, stream.Size)
	startFanOut(ctx, x.uploads, x.send).wait(true)
	for _, up := range activeUploads(x.uploads) {
		x.complete(up, m, x.cluster.mark)
		if !x.holdsTombstones() {
			continue
		}
		if err := logical.Advance(ctx, x.o.DB, up.hold, result.Point); err != nil {
			x.o.Logger.Warn("cannot record the end of a logical backup; the next one will be a full backup", "err", err)
		}
	}
	return nil
}

// read exports the database into the spool, and captures the cluster data.
func (x *logicalBackup) read(ctx context.Context) (logical.Result, error) {
	var after logical.Point
	if parent := x.uploads[0].parent; parent != nil {
		if err := json.Unmarshal(parent.Resume, &after); err != nil || after.IsZero() {
			return logical.Result{}, &logical.FullNeededError{Reason: "the last backup does not say where it ends"}
		}
	}
	pace := pacer{env: x.env}
	src := logical.Source{
		DB: x.o.DB, Cluster: x.o.Cluster, Encrypted: x.c.Key != nil, ClearText: x.c.AllowClearText, FS: x.o.TempFS, TempDir: x.o.TempDir,
		Compression: map[archive.Compression]dump.Compression{archive.Zstd: dump.Zstd, archive.NoCompression: dump.Plain}[x.c.Compression],
		Progress:    func(p logical.Progress) { x.reportProgress(p.Bytes) },
	}
	for _, up := range x.uploads {
		if x.holdsTombstones() {
			src.Holds = append(src.Holds, up.hold)
		}
	}
	x.beginStage(StageDocuments, 0, 0)
	result, err := logical.Write(ctx, src, after, func(lastClusterTx uint64) (w io.Writer, err error) {
		x.close()
		x.manifest.Time, x.spool = x.o.Now(), &spool{runner: x.Runner}
		x.stream = archive.NewStreamWriter(x.spool, archive.Packing{Compression: archive.NoCompression, Key: x.c.Key})
		x.cluster, err = x.capture(ctx, lastClusterTx)
		return writerFunc(func(b []byte) (int, error) {
			if err := pace.step(ctx); err != nil {
				return 0, err
			}
			return x.stream.Write(b)
		}), err
	})
	if err != nil {
		return result, fmt.Errorf("export: %w", err)
	}
	return result, nil
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// send uploads all files to one target, independently of the other targets.
func (x *logicalBackup) send(ctx context.Context, up *targetUpload) error {
	m := &x.manifest
	if err := up.put(ctx, yieldingTarget{up.target, x.env}, m.Export.Object, x.spool, m.KeepUntil); err != nil {
		return err
	}
	if err := up.put(ctx, up.target, m.Cluster.Object, x.cluster.spool, m.KeepUntil); err != nil {
		return err
	}
	x.addSentBytes(up, m.Bytes())
	return m.Put(ctx, up.target, x.c.Key)
}

func (x *logicalBackup) close() {
	x.spool.close()
	x.cluster.close()
}
