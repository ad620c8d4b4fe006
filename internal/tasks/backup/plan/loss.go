package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// Loss lists the restore points that depend on a file.
type Loss struct {
	Backups      []string `json:",omitempty"` // file names of the backups
	Transactions []Range  `json:",omitempty"`
}

// Range is the transactions of a timeline from First to Last.
type Range struct {
	Timeline    string
	First, Last storage.TxID
}

// String describes the loss, or returns "" if nothing is lost.
func (l Loss) String() string {
	var parts []string
	switch n := len(l.Backups); {
	case n == 1:
		parts = append(parts, "backup "+l.Backups[0])
	case n > 1:
		parts = append(parts, fmt.Sprintf("the %d backups from %s to %s", n, l.Backups[0], l.Backups[n-1]))
	}
	for _, r := range l.Transactions {
		parts = append(parts, fmt.Sprintf("transactions %d to %d of timeline %s", r.First, r.Last, r.Timeline))
	}
	return strings.Join(parts, ", ")
}

// FileLoss returns the restore points that become unrestorable because of one damaged file,
// assuming that no other file of a backup or log is damaged.
func FileLoss(c *archive.Catalog, damage *archive.DamagedError) Loss {
	before, after := Points(c.WithFaults()), Points(c.WithFaults(damage))
	var loss Loss
	for i, b := range after.Backups {
		if b.Problem != nil && before.Backups[i].Problem == nil {
			loss.Backups = append(loss.Backups, b.FileName())
		}
	}
	for _, s := range before.Spans {
		r := Range{s.From.Timeline, s.From.Tx, s.To.Tx}
		for _, remaining := range after.Spans {
			if remaining.From.Timeline != r.Timeline || remaining.To.Tx < r.First || remaining.From.Tx > r.Last {
				continue
			}
			if remaining.From.Tx > r.First {
				loss.Transactions = append(loss.Transactions, Range{r.Timeline, r.First, remaining.From.Tx - 1})
			}
			r.First = remaining.To.Tx + 1
		}
		if r.First <= r.Last {
			loss.Transactions = append(loss.Transactions, r)
		}
	}
	return loss
}

// ManifestLoss returns the backups that cannot be restored without the manifest of the backup
// with this ID. That backup itself is listed first, by its ID, because its file name is unknown.
func ManifestLoss(c *archive.Catalog, id archive.ID) Loss {
	lost := []archive.ID{id}
	loss := Loss{Backups: []string{string(id)}}
	for _, b := range c.Backups {
		if slices.Contains(lost, b.Parent) {
			lost, loss.Backups = append(lost, b.ID), append(loss.Backups, b.FileName())
		}
	}
	return loss
}

// LogLoss returns the transactions that cannot be restored because the log of a timeline lacks
// the transactions from first to last. The loss extends beyond last, up to the next snapshot or the
// end of the log.
func LogLoss(c *archive.Catalog, log *archive.LogFolder, first, last storage.TxID) Loss {
	for _, f := range log.Files {
		last = max(last, f.Last)
	}
	for _, s := range Points(c).Spans {
		switch {
		case s.From.Timeline != log.ID.Short() || s.To.Tx < first:
		case s.From.Tx <= first:
			first = s.To.Tx + 1
		default:
			last = min(last, s.From.Tx-1)
		}
	}
	if first > last {
		return Loss{}
	}
	return Loss{Transactions: []Range{{log.ID.Short(), first, last}}}
}
