package clusterdata

import (
	"bytes"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Comparison is the result of Data.Compare.
type Comparison struct {
	Values, Identities int // values and identities that are equal in the capture and in the cluster
	// values and identities that were changed or deleted after the capture, and so cannot be
	// compared
	Changed   int
	Different int // values that are wrong or missing in the capture, or should not be in it
}

// Compare compares the data with the current cluster. A compare-exchange value that has not been
// written since the capture must be in the capture, with the same contents. If no value has changed
// since then, the capture must have no other values either. An identity that differs always counts
// as Changed, and never as Different. Atomic guards are not compared.
func (d *Data) Compare(src Source) (c Comparison, err error) {
	err = src.view(func(_ *state.State, db *state.Database, v *values.View) error {
		valueCount, identityCount, _ := d.Counts()
		index, err := v.Index()
		// Nothing can be compared if the capture is of another database, or if it is ahead of the
		// cluster's values, which means that it comes from another Raft log.
		if err != nil || db.ID != d.head.DatabaseID || index < d.head.Index {
			c.Changed = valueCount + identityCount
			return err
		}
		for value, err := range v.All() {
			if err != nil {
				return err
			}
			if value.Index > d.head.Index || values.IsGuardKey(value.Key) {
				continue
			}
			var captured exchangeValue
			if json.Unmarshal(d.get(valueKind, value.Key), &captured) == nil &&
				bytes.Equal(captured.Value, bytes.TrimSpace(value.Value)) && captured.Expires.Equal(value.Expires) {
				c.Values++
			} else {
				c.Different++
			}
		}
		for identity, err := range v.Identities() {
			if err != nil {
				return err
			}
			if bytes.Equal(d.get(identityKind, identity.Name), state.MustMarshal(identity.Last)) {
				c.Identities++
			}
		}
		if c.Different == 0 && src.Cluster.LastValueChangeIndex(db.ID) <= d.head.Index {
			c.Different = valueCount - c.Values
		}
		c.Changed = max(valueCount+identityCount-c.Values-c.Identities-c.Different, 0)
		return nil
	})
	return c, err
}
