package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// buildPath returns the RestorePath with all files that a route needs. It omits a damaged index,
// which the restored database rebuilds. If the cluster data for the point is damaged, it fails,
// unless Request.OrEarlier allows it to use the backup's own cluster data.
func (f *finder) buildPath(r route) (RestorePath, error) {
	p := RestorePath{Backups: r.link.chain(), Point: r.point, Request: f.request, Notes: f.notes}
	for _, u := range f.catalog.Unreadable {
		p.Notes = append(p.Notes, fmt.Sprintf("Not used: %v.", u.Err))
	}
	if r.link.Kind == archive.Logical {
		return p, nil
	}
	documents, indexes, err := archive.Merge(p.Backups)
	if err != nil {
		return RestorePath{}, err
	}
	p.Documents = documents
	for _, e := range indexes {
		if err := cmp.Or(f.partsDamage(&e), f.tailDamage(&e)); err != nil {
			p.Notes = append(p.Notes, fmt.Sprintf("An index will be rebuilt, because %v.", err))
		} else {
			p.Indexes = append(p.Indexes, e)
		}
	}
	p.Log = documents.TailLog(r.link.Encrypted)
	p.Log.Files, p.Log.UpTo = slices.Concat(documents.Tail, r.files), r.point.Tx
	if r.endsInFile {
		p.Log.NotAfter = f.request.Time
	}
	if r.timeline == nil {
		return p, nil
	}
	if p.Cluster, err = f.clusterFiles(r); err != nil {
		if !f.request.OrEarlier {
			backupPoint := r.link.point()
			return RestorePath{}, &UnrestorableError{
				Reason: "the cluster data of this point cannot be restored (backup " + backupPoint.FileName + " has its own)",
				Cause:  err, Before: &backupPoint,
			}
		}
		p.Notes = append(p.Notes, fmt.Sprintf("The cluster data comes from backup %s, because %v.", r.link.FileName(), err))
	}
	p.LaterCluster = f.laterClusterFiles(r, &p)
	return p, nil
}

// laterClusterFiles returns up to two files that follow the cluster data of p. The first was
// captured after the point, so it normally lists every change up to the point.
//
// The second covers a race. Before a node captures cluster data, it waits until it has caught up
// with the Raft log. Just after that wait, replication can deliver the document of a newer
// cluster-wide transaction. The point may then include that document, although only the second file
// lists its transaction.
func (f *finder) laterClusterFiles(r route, p *RestorePath) (files []archive.ClusterFile) {
	const filesMax = 2
	after := r.link.ClusterIndex
	if n := len(p.Cluster); n > 0 {
		after = p.Cluster[n-1].Index
	}
	for _, file := range r.timeline.log.Cluster {
		if file.Index > after && len(files) < filesMax && f.fileDamage(file.Name) == nil {
			files = append(files, file)
		}
	}
	return files
}

// clusterFiles returns the newest cluster data that was captured before the transaction that
// follows the point, and not after Request.Time, so that no compare-exchange value refers to a
// document that the restored database lacks. The result is a full file followed by its deltas. It
// is empty if the backup's own cluster data is the newest.
func (f *finder) clusterFiles(r route) ([]archive.ClusterFile, error) {
	all, when := r.timeline.log.Cluster, f.request.Time
	i := len(all) - 1
	for i >= 0 && (all[i].Tx > r.point.Tx || !when.IsZero() && all[i].Time.After(when)) {
		i--
	}
	if i < 0 || r.link.Cluster != nil && all[i].Index <= r.link.ClusterIndex && (when.IsZero() || !r.link.Time.After(when)) {
		return nil, nil
	}
	var files []archive.ClusterFile
	for {
		file := all[i]
		if err := f.fileDamage(file.Name); err != nil {
			return nil, err
		}
		if files = append(files, file); !file.Delta {
			slices.Reverse(files)
			return files, nil
		}
		for i >= 0 && all[i].Index > file.Previous {
			i--
		}
		if i < 0 || all[i].Index != file.Previous {
			return nil, MissingClusterFileError(r.timeline.log, file)
		}
	}
}

// MissingClusterFileError returns the error for the missing cluster data file that should precede
// f. Only the prefix of its name is known.
func MissingClusterFileError(log *archive.LogFolder, f archive.ClusterFile) *archive.DamagedError {
	return &archive.DamagedError{Name: fmt.Sprintf("%s/cluster/%016d-*", log.Folder, f.Previous), Damage: archive.Missing}
}
