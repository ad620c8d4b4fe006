package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// snapshot is one snapshot backup in progress. It copies pages into files called parts, and packs
// (compresses and encrypts) each file once for all its targets. What it has stored so far is
// recorded in a draft, from which an interrupted snapshot is resumed.
type snapshot struct {
	*backupRun
	// uploads has one entry for each target, with the state of the whole backup in that target.
	uploads []*targetUpload
	parent  *archive.Backup
	draft   draft // the draft as it will be once all files in flight are stored
	pacer   pacer

	// inFlight lists the files that are being uploaded, oldest first.
	inFlight []inFlightFile
	// writers are used in rotation, because a part stays in its writer's buffer until it is
	// uploaded.
	writers   [filesInFlight + 1]*archive.PartWriter
	partCount int
	lastSave  time.Time
	cluster   *clusterCapture
}

// inFlightFile is a file that is being uploaded to all targets, with the draft to record for each
// target that has stored it.
type inFlightFile struct {
	*fanOut
	draft draft
}

// writeSnapshot writes one snapshot to a group of targets, resuming their draft if they have one.
// It stores each target's error in its targetUpload.
func (r *backupRun) writeSnapshot(ctx context.Context, uploads []*targetUpload, timeline *archive.Timeline) {
	s := &snapshot{backupRun: r, uploads: uploads, parent: uploads[0].parent, pacer: pacer{env: r.env}, lastSave: time.Now()}
	if d := uploads[0].draft; d != nil {
		s.draft = *d
		s.draft.Copy.Parts = slices.Clone(d.Copy.Parts)
		for _, up := range uploads {
			up.result.Resumed = true
		}
	} else {
		s.draft.Manifest = r.newManifest(uploads, timeline)
	}
	err := s.write(ctx)
	s.awaitFiles(0)
	s.cluster.close()
	if err != nil {
		failUploads(uploads, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, up := range uploads {
		// a resumed snapshot would reuse the name of the damaged file, which cannot be overwritten
		if isBadUpload(up.err) {
			up.state.Draft = nil
		}
	}
}

// write performs the steps of a snapshot: it copies the indexes and the documents, uploads the
// cluster data, and stores the manifest last, once all other files are stored.
// (mutation.StoreManifestEarly is a deliberate bug for mutation testing, which does not wait for
// them.)
//
// The endHook that write passes to copyEnvironment makes the cluster data match the last commit in
// the copy of the documents. Before that commit is determined, the hook keeps the cluster from
// discarding cluster-wide transactions (which does not pause them), and notes the last one that the
// database has applied. Afterwards it captures the cluster data, including any later transactions,
// and lets the cluster discard them again.
func (s *snapshot) write(ctx context.Context) error {
	// The parts in flight are compressed, and together take about as much as one plain part.
	buffers := backpressure.NewPeak(memory.FromContext(ctx))
	defer buffers.Release()
	if err := buffers.Raise(ctx, partPages*archive.PageBytes); err != nil {
		return err
	}
	if err := s.copyIndexes(ctx); err != nil { // indexes first: an index must not be ahead of its documents
		return err
	}
	var endTime time.Time
	release := func() {}
	defer func() { release() }()
	documents, err := s.copyEnvironment(ctx, "", s.env, func() (afterEnd func() error, err error) {
		release() // an earlier round may still be keeping the cluster from discarding transactions
		release = s.holdTransactions()
		endTime = s.opts.Now()
		lastClusterTx, err := s.lastClusterTx()
		return func() (err error) {
			defer release()
			s.cluster.close()
			s.cluster, err = s.captureClusterData(ctx, lastClusterTx)
			return err
		}, err
	})
	if err != nil {
		return err
	}
	if err := s.checkPrefixSince(documents.End.Tx); err != nil {
		return err
	}
	m := s.draft.Manifest
	m.Documents, m.Time = &documents, endTime
	s.beginStage(StageUploading, 0, 0)
	if s.cluster != nil {
		if err := s.send(ctx, s.cluster.addTo(&m), s.cluster.spool); err != nil {
			return err
		}
	}
	if key := s.opts.DatabaseKey; key != nil && s.config.Key != nil {
		m.DatabaseKey = s.config.Key.Wrap(key.Open())
		key.Close()
	}
	if !mutation.Is(mutation.StoreManifestEarly) {
		s.awaitFiles(0)
	}
	m.Finished = s.opts.Now()
	startFanOut(ctx, s.uploads, func(ctx context.Context, up *targetUpload) error { return m.Put(ctx, up.target, s.config.Key) }).wait(s.waitForSlowTargets)
	for _, up := range activeUploads(s.uploads) {
		s.recordCompleted(up, &m, s.cluster.markOrNil())
	}
	return nil
}

// copyIndexes copies the indexes that are not in the draft yet. The first storage environment of
// the database contains the documents, and each of the others is an index. copyIndexes drops from a
// resumed draft the copies of indexes that have since been deleted or rebuilt. It skips an index
// that cannot be read, which a restore then rebuilds.
func (s *snapshot) copyIndexes(ctx context.Context) error {
	var indexes []database.Environment
	if !s.config.ExcludeIndexes {
		indexes = s.opts.DB.Environments()[1:]
	}
	m := &s.draft.Manifest
	m.Indexes = slices.DeleteFunc(slices.Clone(m.Indexes), func(copied archive.Environment) bool {
		return !slices.ContainsFunc(indexes, func(index database.Environment) bool {
			return path.Base(index.Dir) == copied.Name && descendsFrom(index.Env(), &copied)
		})
	})
	if s.draft.Copy.canResume("", s.env) {
		// The copy of the documents has already begun. The draft tracks only one unfinished copy
		// (draft.Copy), so copying an index now would discard the progress of the documents.
		return nil
	}
	for _, index := range indexes {
		name := path.Base(index.Dir)
		if slices.ContainsFunc(m.Indexes, func(copied archive.Environment) bool { return copied.Name == name }) {
			continue
		}
		e, err := s.copyEnvironment(ctx, name, index.Env(), nil)
		s.draft.Copy = envCopy{}
		switch {
		case err == nil:
			m.Indexes = append(m.Indexes, e)
		case ctx.Err() != nil || errors.Is(err, errAllTargetsFailed):
			return err
		case !isErrorType[*storage.ClosedError](err): // a closed index was deleted or reset
			s.opts.Logger.Warn("snapshot skips an index, which a restore will rebuild", "index", index.Name, "err", err)
		}
	}
	return nil
}

// descendsFrom reports whether e is a copy of env, and env's history includes the commit at which
// that copy started.
func descendsFrom(env *storage.Env, e *archive.Environment) bool {
	return e.Identity == env.Identity() && env.DescendsFrom(e.Start)
}

// parentStart returns the commit at which the parent backup's copy of an environment started, if an
// incremental backup can build on that copy. Otherwise it returns zero, and all pages must be
// copied.
func (s *snapshot) parentStart(name string, env *storage.Env) storage.LogPoint {
	if s.parent != nil {
		for _, e := range append([]archive.Environment{*s.parent.Documents}, s.parent.Indexes...) {
			if e.Name == name && descendsFrom(env, &e) {
				return e.Start
			}
		}
	}
	return storage.LogPoint{}
}

// An endHook is called just before the last commit of a copy is determined. The function that it
// returns is called just after. A snapshot uses the pair to capture cluster data that matches that
// commit.
type endHook func() (afterEnd func() error, err error)

// copyEnvironment copies an environment in rounds. Each round copies the pages that changed during
// the previous one, until little log remains for a restore to replay. If the journals of a round
// are gone before they are copied (*storage.LogGoneError), it also runs another round, up to
// roundsMax. name is the directory of an index, or empty for the documents. beforeEnd may be nil.
func (s *snapshot) copyEnvironment(ctx context.Context, name string, env *storage.Env, beforeEnd endHook) (archive.Environment, error) {
	copyState := &s.draft.Copy
	if !copyState.canResume(name, env) {
		since := s.parentStart(name, env)
		*copyState = envCopy{Name: name, ID: env.Identity().ID, Since: since.Tx, Ranges: allPagesSince(since)}
	}
	for round := 1; ; round++ {
		e, done, err := s.copyRound(ctx, env, round, beforeEnd)
		if done || err != nil && (round == roundsMax || !isErrorType[*storage.LogGoneError](err)) {
			return e, err
		}
	}
}

// copyRound runs one round of copyEnvironment. It reads the pages through a storage.Export, which
// has nothing to do with the export of a logical backup. done is false if too much was journaled
// during the round, so that another round is needed.
func (s *snapshot) copyRound(ctx context.Context, env *storage.Env, round int, beforeEnd endHook) (copied archive.Environment, done bool, err error) {
	export, err := env.Export()
	if err != nil {
		return copied, false, fmt.Errorf("begin a snapshot: %w", err)
	}
	defer export.Close()
	journaledBefore, copyState := env.Stats().JournaledBytes, &s.draft.Copy
	copied = archive.Environment{
		Name: copyState.Name, Identity: env.Identity(), DataBytes: int64(export.Pages()) * archive.PageBytes, Since: copyState.Since,
		Start: export.Start(), End: export.Start(),
	}
	if copyState.Name == "" {
		s.beginStage(StageDocuments, round, copied.DataBytes)
	} else {
		s.beginStage(StageIndexes, round, copied.DataBytes)
	}
	s.pacer.firstRound = round == 1
	if err := s.copyPages(ctx, export); err != nil {
		return copied, false, err
	}
	if round < roundsMax && env.Stats().JournaledBytes-journaledBefore > s.tuning.tailBytesMax {
		return copied, false, nil
	}
	copied.Header, copied.Parts = export.Header(), copyState.Parts
	err = s.copyTail(ctx, export, &copied, beforeEnd)
	return copied, err == nil, err
}

// copyPages makes one pass over the data file, and uploads the pages that the draft's ranges (see
// pageRange) select. It reports progress about once per MiB. (mutation.ResumeWithoutRecopy is a
// deliberate bug for mutation testing, which skips the ranges that an interrupted snapshot had
// already passed.)
func (s *snapshot) copyPages(ctx context.Context, export *storage.Export) error {
	copyState := &s.draft.Copy
	ranges, buf := copyState.Ranges, make([]byte, archive.FrameBytes)
	var nextPage storage.PageNo
	s.pacer.resetWork()
	for _, r := range ranges {
		if mutation.Is(mutation.ResumeWithoutRecopy) && r.End != noEnd {
			nextPage = r.End
		}
		for export.Seek(nextPage); nextPage < r.End; {
			no, pages, err := export.Next(r.Since.Tx, buf)
			if errors.Is(err, io.EOF) || err == nil && no >= r.End {
				nextPage = r.End
				break
			}
			if nextPage = no + storage.PageNo(len(pages)/archive.PageBytes); err == nil && len(pages) > 0 {
				err = s.partWriter().Add(no, pages)
			}
			if err != nil {
				s.writers[s.partCount%len(s.writers)] = nil
				return fmt.Errorf("copy pages: %w", err)
			}
			if s.partWriter().Pages() >= s.tuning.partPages {
				if err := s.sendPart(ctx, remainingRanges(ranges, export.Start(), nextPage)); err != nil {
					return err
				}
			}
			if read := int64(nextPage) * archive.PageBytes; read-s.progress.ReadBytes >= 1<<20 {
				s.reportProgress(min(read, s.progress.TotalBytes))
			}
			if err := s.pacer.step(ctx); err != nil {
				return err
			}
		}
	}
	s.reportProgress(s.progress.TotalBytes)
	return s.sendPart(ctx, allPagesSince(export.Start()))
}

// partWriter returns the writer of the part that is being filled.
func (s *snapshot) partWriter() *archive.PartWriter {
	w := &s.writers[s.partCount%len(s.writers)]
	if *w == nil {
		*w = archive.NewPartWriter(s.packing)
	}
	return *w
}

// sendPart finishes the part that is being filled and starts to upload it, unless it is empty.
// remaining describes the pages that are still to be copied after that part.
func (s *snapshot) sendPart(ctx context.Context, remaining []pageRange) error {
	copyState := &s.draft.Copy
	if copyState.Ranges = remaining; s.partWriter().Pages() == 0 {
		return nil
	}
	part, b := s.partWriter().Finish()
	part.Name = s.draft.Manifest.PartName(part)
	copyState.Parts = append(copyState.Parts, part)
	s.partCount++
	return s.send(ctx, part.Object, bytes.NewReader(b))
}

// copyTail uploads the log from the start of export up to the last commit, which becomes the end of
// the copy. That commit is determined when the iteration over export.Tail begins, so copyTail calls
// afterEnd at the first record, or after the loop if there is none.
func (s *snapshot) copyTail(ctx context.Context, export *storage.Export, copied *archive.Environment, beforeEnd endHook) (err error) {
	afterEnd := func() error { return nil }
	if beforeEnd != nil {
		if afterEnd, err = beforeEnd(); err != nil {
			return err
		}
	}
	w := archive.NewLogWriter(s.packing)
	flush := func() error {
		f, b := w.Finish()
		f.Name = s.draft.Manifest.TailName(f)
		copied.Tail, w = append(copied.Tail, f), archive.NewLogWriter(s.packing)
		return s.send(ctx, f.Object, bytes.NewReader(b))
	}
	for record, err := range export.Tail() {
		if err == nil && copied.End.Tx == copied.Start.Tx {
			err = afterEnd()
		}
		if err == nil {
			err = w.Add(record)
		}
		if copied.End = record.LogPoint; err == nil && w.Bytes() >= s.tuning.logFileBytes {
			err = flush()
		}
		if err == nil {
			err = s.pacer.step(ctx)
		}
		if err != nil {
			return err
		}
	}
	if copied.End.Tx == copied.Start.Tx {
		return afterEnd()
	}
	if w.Bytes() > 0 {
		return flush()
	}
	return nil
}

// send starts uploading a file to all targets. It first waits until fewer than filesInFlight files
// are in flight, and fails if all targets have failed.
func (s *snapshot) send(ctx context.Context, o archive.Object, content io.ReaderAt) error {
	defer s.pacer.resetWork()
	if s.awaitFiles(filesInFlight - 1); len(activeUploads(s.uploads)) == 0 {
		return errAllTargetsFailed
	}
	keepUntil := s.draft.Manifest.KeepUntil
	s.inFlight = append(s.inFlight,
		inFlightFile{draft: s.draft, fanOut: startFanOut(ctx, s.uploads, func(ctx context.Context, up *targetUpload) error {
			err := up.put(ctx, yieldingTarget{up.target, s.env}, o, content, keepUntil)
			if err == nil {
				s.addSentBytes(up, o.Size)
			}
			return err
		})})
	return nil
}

// awaitFiles waits for the oldest files in flight until at most inFlightMax files are left. After
// each file, it updates the draft of every target that has not failed.
func (s *snapshot) awaitFiles(inFlightMax int) {
	for len(s.inFlight) > inFlightMax {
		f := s.inFlight[0]
		s.inFlight = s.inFlight[1:]
		f.wait(s.waitForSlowTargets)
		s.mu.Lock()
		for _, up := range activeUploads(s.uploads) {
			up.state.Draft = &f.draft
		}
		s.mu.Unlock()
		if time.Since(s.lastSave) >= draftSaveInterval {
			s.saveState()
			s.lastSave = time.Now()
		}
	}
}
