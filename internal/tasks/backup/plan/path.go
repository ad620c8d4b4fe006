package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// buildPath returns the Path with all files that a route needs.
func (f *finder) path(at route) (Path, error) {
	p := Path{Backups: at.link.chain(), Point: at.point, Request: f.request, Notes: f.notes}
	for _, u := range f.catalog.Unreadable {
		p.Notes = append(p.Notes, fmt.Sprintf("Not used: %v.", u.Err))
	}
	if at.link.Kind == archive.Logical {
		return p, nil
	}
	documents, indexes, err := archive.Merge(p.Backups)
	if err != nil {
		return Path{}, err
	}
	p.Documents = documents
	for _, e := range indexes {
		if err := cmp.Or(f.partsFault(&e), f.tailFault(&e)); err != nil {
			p.Notes = append(p.Notes, fmt.Sprintf("An index will be rebuilt, because %v.", err))
		} else {
			p.Indexes = append(p.Indexes, e)
		}
	}
	p.Log = documents.TailLog(at.link.Encrypted)
	p.Log.Files, p.Log.UpTo = slices.Concat(documents.Tail, at.files), at.point.Tx
	if at.endsInFile {
		p.Log.NotAfter = f.request.Time
	}
	if at.timeline == nil {
		return p, nil
	}
	if p.Cluster, err = f.clusterFiles(at); err != nil {
		if !f.request.OrEarlier {
			own := at.link.point()
			return Path{}, &NoPointError{
				Reason: "the cluster data of this point cannot be restored (backup " + own.FileName + " has its own)",
				Cause:  err, Before: &own,
			}
		}
		p.Notes = append(p.Notes, fmt.Sprintf("The cluster data is that of backup %s, because %v.", at.link.FileName(), err))
	}
	p.LaterCluster = f.laterClusterFiles(at, &p)
	return p, nil
}

// laterClusterFiles returns up to two files that follow the cluster data of p. The first was
// captured after the point. The second is needed because replication can deliver a document just
// after the first capture has waited for the Raft log.
func (f *finder) laterClusterFiles(at route, p *Path) (files []archive.ClusterFile) {
	const filesMax = 2
	after := at.link.ClusterIndex
	if n := len(p.Cluster); n > 0 {
		after = p.Cluster[n-1].Index
	}
	for _, file := range at.timeline.log.Cluster {
		if file.Index > after && len(files) < filesMax && f.fault(file.Name) == nil {
			files = append(files, file)
		}
	}
	return files
}

// clusterFiles returns the files of the newest cluster data that was captured before the
// transaction that follows the point, so that no value refers to a document that the restored
// database lacks. It returns no files if the backup's own cluster data is the newest.
func (f *finder) clusterFiles(at route) ([]archive.ClusterFile, error) {
	all, when := at.timeline.log.Cluster, f.request.Time
	i := len(all) - 1
	for i >= 0 && (all[i].Tx > at.point.Tx || !when.IsZero() && all[i].Time.After(when)) {
		i--
	}
	if i < 0 || at.link.Cluster != nil && all[i].Index <= at.link.ClusterIndex && (when.IsZero() || !at.link.Time.After(when)) {
		return nil, nil
	}
	var files []archive.ClusterFile
	for {
		file := all[i]
		if err := f.fault(file.Name); err != nil {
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
			return nil, MissingCluster(at.timeline.log, file)
		}
	}
}

// MissingCluster returns the error for the missing file that should precede f. Only the prefix of
// its name is known.
func MissingCluster(log *archive.LogFolder, f archive.ClusterFile) *archive.DamagedError {
	return &archive.DamagedError{Name: fmt.Sprintf("%s/cluster/%016d-*", log.Folder, f.Previous), Damage: archive.Missing}
}
