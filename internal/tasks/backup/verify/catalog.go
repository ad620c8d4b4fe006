package verify

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// finding is a file that appears to be damaged or missing, with a function to compute the affected
// restore points. It becomes a Problem in the report only if confirmFindings keeps it.
type finding struct {
	*archive.DamagedError
	loss func(*archive.Catalog) plan.Loss
}

func fileFinding(d *archive.DamagedError) finding {
	return finding{d, func(c *archive.Catalog) plan.Loss { return plan.FileLoss(c, d) }}
}

func manifestFinding(d *archive.DamagedError, id archive.ID) finding {
	return finding{d, func(c *archive.Catalog) plan.Loss { return plan.ManifestLoss(c, id) }}
}

// findingWithoutLoss returns a finding that lists no lost restore points. It is for a file that no
// backup or transaction depends on, and for damage whose effect cannot be determined.
func findingWithoutLoss(d *archive.DamagedError) finding {
	return finding{d, func(*archive.Catalog) plan.Loss { return plan.Loss{} }}
}

// checkCatalog returns the damage that can be detected from the catalog, without reading any
// further files: unreadable manifests and timeline files, files that are missing or have the wrong
// size, and holes in the logs. An absent manifest counts as missing if Expect.Backups lists it, or
// if an incremental backup names it as its parent.
func (e Expect) checkCatalog(ctx context.Context, t objstore.Target, c *archive.Catalog) ([]finding, error) {
	var found []finding
	listedOrReported := map[archive.ID]bool{}
	for _, u := range c.Unreadable {
		listedOrReported[u.ID] = true
		if d, ok := errors.AsType[*archive.DamagedError](u.Err); ok && u.Timeline {
			found = append(found, findingWithoutLoss(d))
		} else if ok {
			found = append(found, manifestFinding(d, u.ID))
		}
	}
	for _, name := range e.Backups {
		if slices.ContainsFunc(c.Backups, func(b *archive.Backup) bool { return b.File.Name == name }) {
			continue
		}
		if exists, err := archive.Exists(ctx, t, name); err != nil {
			return nil, err
		} else if id := archive.FolderID(path.Base(name)); !exists {
			found, listedOrReported[id] = append(found, manifestFinding(&archive.DamagedError{Name: name, Damage: archive.Missing}, id)), true
		}
	}
	for _, b := range c.Backups {
		if !b.Full() && !listedOrReported[b.Parent] {
			found = append(found, manifestFinding(archive.MissingManifestError(b.Folder, b.Parent), b.Parent))
		}
		listedOrReported[b.ID] = true
		for _, f := range b.Faults {
			found = append(found, fileFinding(f))
		}
	}
	for _, log := range c.Logs {
		found = slices.Concat(found, e.checkLog(c, log), e.checkClusterFiles(log))
	}
	if e.Tx > 0 && c.Log(e.Timeline) == nil {
		found = append(found, findingWithoutLoss(&archive.DamagedError{
			Name: "*-" + e.Timeline + ".*", Damage: archive.Missing, Detail: "the entire log is missing for timeline " + e.Timeline,
		}))
	}
	return found, nil
}

// checkLog returns the damage that a listing reveals in a log: files of the wrong size, a missing
// timeline file, and missing transactions. A hole before a file marked AfterGap is not damage,
// because those transactions were never shipped.
func (e Expect) checkLog(c *archive.Catalog, log *archive.LogFolder) []finding {
	var found []finding
	for _, f := range log.Faults {
		found = append(found, fileFinding(f))
	}
	if log.File.Name == "" {
		timeline := archive.Timeline{Folder: log.Folder}
		found = append(found, findingWithoutLoss(&archive.DamagedError{Name: timeline.FileName(), Damage: archive.Missing}))
	}
	addHole := func(first, last storage.TxID) {
		d := &archive.DamagedError{
			Name: fmt.Sprintf("%s/*/%016d-*", log.Folder, first), Damage: archive.Missing,
			Detail: fmt.Sprintf("no file contains transactions %d to %d", first, last),
		}
		found = append(found, finding{d, func(c *archive.Catalog) plan.Loss { return plan.LogLoss(c, log, first, last) }})
	}
	// covered is the highest transaction accounted for: found in a log file, or included in a
	// snapshot. Retention deletes the log only up to a snapshot that is not newer than LogSince. So
	// covered starts at the end of the last such snapshot, or else of the timeline's first
	// snapshot. If there is no snapshot, LogSince is zero, or the log begins earlier, the check
	// starts at the first log file instead.
	var covered storage.TxID
	isStartKnown := false
	for _, b := range c.Backups {
		if b.Timeline == log.ID.Short() && (!isStartKnown || !b.Time.After(e.LogSince)) {
			covered, isStartKnown = max(covered, b.Documents.End.Tx), true
		}
	}

	if isStartKnown = isStartKnown && !e.LogSince.IsZero(); len(log.Files) > 0 && (!isStartKnown || log.Files[0].First <= covered) {
		covered = log.Files[0].First - 1
	}
	for _, f := range log.Files {
		if f.First > covered+1 && !f.AfterGap {
			addHole(covered+1, f.First-1)
		}
		covered = max(covered, f.Last)
	}
	if len(log.Files) == 0 { // the newest snapshot may have made the whole log unnecessary
		for _, b := range c.Backups {
			if b.Timeline == log.ID.Short() {
				covered = max(covered, b.Documents.End.Tx)
			}
		}
	}
	if log.ID.Short() == e.Timeline && e.Tx > covered {
		addHole(covered+1, e.Tx)
	}
	return found
}

// checkClusterFiles returns the cluster data files missing from a log folder. Each file names its
// predecessor, which must exist, and the last file must reach e.ClusterIndex. The exception is the
// oldest file, if it is a full copy rather than a delta: retention may have deleted its
// predecessor.
func (e Expect) checkClusterFiles(log *archive.LogFolder) []finding {
	var found []finding
	present := map[uint64]bool{0: true}
	for i, f := range log.Cluster {
		if !present[f.Previous] && (f.Delta || i > 0) {
			found = append(found, findingWithoutLoss(plan.MissingClusterFileError(log, f)))
		}
		present[f.Index] = true
	}
	if n := len(log.Cluster); log.ID.Short() == e.Timeline && e.ClusterIndex > 0 && (n == 0 || log.Cluster[n-1].Index < e.ClusterIndex) {
		found = append(found, findingWithoutLoss(plan.MissingClusterFileError(log, archive.ClusterFile{Previous: e.ClusterIndex})))
	}
	return found
}
