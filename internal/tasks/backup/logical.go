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

// writeLogical writes one logical backup to a group of targets, and stores each target's error in
// its targetUpload. If an incremental backup turns out to be impossible, it writes a full one
// instead.
func (r *backupRun) writeLogical(ctx context.Context, uploads []*targetUpload, timeline *archive.Timeline) {
	backup := &logicalBackup{backupRun: r, uploads: uploads, manifest: r.newManifest(uploads, timeline)}
	err := backup.write(ctx)
	backup.close()
	if isErrorType[*logical.FullNeededError](err) && uploads[0].parent != nil {
		r.opts.Logger.Info("taking a full backup instead of an incremental one", "reason", err)
		for _, up := range uploads {
			up.parent, up.result.Method, r.progress.Full = nil, MethodFull, true
		}
		r.writeLogical(ctx, uploads, timeline)
	} else if err != nil {
		failUploads(uploads, err)
	}
}

// holdsTombstones reports whether the task retains tombstones for its next incremental logical
// backup, which needs them to record deletions.
func (r *Runner) holdsTombstones() bool {
	return r.config.Kind == archive.Logical && r.config.Incremental && r.config.TaskID != 0
}

func (l *logicalBackup) write(ctx context.Context) error {
	result, err := l.export(ctx)
	if err == nil {
		err = l.checkPrefixSince(l.firstTx)
	}
	if err != nil {
		return err
	}
	if result.Unchanged && l.parentHasCurrentClusterData(l.uploads[0]) {
		for _, up := range l.uploads {
			l.finishWithoutFiles(up, MethodUnchanged)
		}
		return nil
	}
	m := &l.manifest
	stream, err := l.stream.Finish()
	if err != nil {
		return err
	}
	if m.Resume, err = json.Marshal(result.Point); err != nil {
		return err
	}
	stream.Name = m.ExportName()
	m.Export, m.Finished = &stream, l.opts.Now()
	m.Counts = map[string]int64{
		"Documents": result.Counts.Documents, "Revisions": result.Counts.Revisions, "Versions": result.Counts.Versions,
	}
	l.cluster.addTo(m)
	l.beginStage(StageUploading, 0, stream.Size)
	startFanOut(ctx, l.uploads, l.send).wait(true)
	for _, up := range activeUploads(l.uploads) {
		l.recordCompleted(up, m, l.cluster.mark)
		if !l.holdsTombstones() {
			continue
		}
		if err := logical.AdvanceHold(ctx, l.opts.DB, up.holdName, result.Point); err != nil {
			l.opts.Logger.Warn("cannot record the end of a logical backup; the next one will be a full backup", "err", err)
		}
	}
	return nil
}

// export exports the database into the spool, and captures the cluster data. The export compresses
// its own output, so the stream only encrypts it. logical.Write may start over and ask for a writer
// again, so the callback first discards any earlier spool and cluster data.
func (l *logicalBackup) export(ctx context.Context) (logical.Result, error) {
	var after logical.Point
	if parent := l.uploads[0].parent; parent != nil {
		if err := json.Unmarshal(parent.Resume, &after); err != nil || after.IsZero() {
			return logical.Result{}, &logical.FullNeededError{Reason: "the last backup does not record where it ends"}
		}
	}
	pace := pacer{env: l.env}
	src := logical.Source{
		DB: l.opts.DB, Cluster: l.opts.Cluster, Encrypted: l.config.Key != nil, ClearText: l.config.AllowClearText, FS: l.opts.TempFS, TempDir: l.opts.TempDir,
		Compression: map[archive.Compression]dump.Compression{archive.Zstd: dump.Zstd, archive.NoCompression: dump.Plain}[l.config.Compression],
		Progress:    func(p logical.Progress) { l.reportProgress(p.Bytes) },
	}
	for _, up := range l.uploads {
		if l.holdsTombstones() {
			src.Holds = append(src.Holds, up.holdName)
		}
	}
	l.beginStage(StageDocuments, 0, 0)
	result, err := logical.Write(ctx, src, after, func(lastClusterTx uint64) (w io.Writer, err error) {
		l.close()
		l.manifest.Time, l.spool = l.opts.Now(), &spool{runner: l.Runner}
		l.stream = archive.NewStreamWriter(l.spool, archive.Packing{Compression: archive.NoCompression, Key: l.config.Key})
		l.cluster, err = l.captureClusterData(ctx, lastClusterTx)
		return writerFunc(func(b []byte) (int, error) {
			if err := pace.step(ctx); err != nil {
				return 0, err
			}
			return l.stream.Write(b)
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
func (l *logicalBackup) send(ctx context.Context, up *targetUpload) error {
	m := &l.manifest
	if err := up.put(ctx, yieldingTarget{up.target, l.env}, m.Export.Object, l.spool, m.KeepUntil); err != nil {
		return err
	}
	if err := up.put(ctx, up.target, m.Cluster.Object, l.cluster.spool, m.KeepUntil); err != nil {
		return err
	}
	l.addSentBytes(up, m.Bytes())
	return m.Put(ctx, up.target, l.config.Key)
}

func (l *logicalBackup) close() {
	l.spool.close()
	l.cluster.close()
}
