package constraint

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/storage"
)

// CountDuplicates returns the number of values that several documents have, as far as this replica
// has indexed them. An active constraint can have duplicates after a restore, or after an upgrade
// that makes more values equal.
func (r *Replica) CountDuplicates(d state.UniqueDefinition) (count int64, err error) {
	err = r.db.View(func(tx *storage.ReadTx) (err error) {
		count, err = newIndex(d).CountDuplicates(tx)
		return err
	})
	return count, err
}

// reportDuplicates raises or ends the hint about duplicates in active constraints, and logs the
// constraints whose duplicates have increased. The replica's goroutine calls it when the indexes are
// up to date.
func (r *Replica) reportDuplicates() error {
	record := r.record()
	counts := map[string]int64{}
	var examples []alert.Example
	for _, c := range record.UniqueConstraints {
		if c.State != state.UniqueActive {
			continue
		}
		count, err := r.CountDuplicates(c.UniqueDefinition)
		if err != nil {
			return err
		}
		if count == 0 {
			continue
		}
		if count > r.duplicates[c.Name] {
			r.log.Warn("existing documents violate a unique constraint", "constraint", c.Name, "duplicate_values", count)
		}
		counts[c.Name] = count
		text := fmt.Sprintf("Unique constraint %q has values that several documents share: %d.", c.Name, count)
		examples = append(examples, alert.Example{Key: c.Name, Text: text, At: r.now()})
	}
	if len(counts) > 0 || len(r.duplicates) > 0 {
		r.hints.Replace(alert.UniqueDuplicates, record.Name, examples)
	}
	r.duplicates = counts
	return nil
}
