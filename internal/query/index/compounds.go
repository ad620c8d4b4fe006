package index

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// CompoundFields lists the compounds that an index keeps whatever its queries are. Each has the fields of the
// equalities, and then the sort field.
type CompoundFields [][]string

// UnmarshalJSON also takes a flat list as one compound. Earlier releases accept any value here, so every other
// form means that there are no compounds.
func (c *CompoundFields) UnmarshalJSON(text []byte) error {
	var lists [][]string
	var flat []string
	switch {
	case json.Unmarshal(text, &lists) == nil:
		*c = slices.DeleteFunc(lists, func(fields []string) bool { return len(fields) == 0 })
	case json.Unmarshal(text, &flat) == nil:
		*c = CompoundFields{flat}
	}
	return nil
}

// CompoundWarnings describes the parts of d.CompoundFields that have no effect. written is the JSON that
// they were parsed from, if any.
func (s *Set) CompoundWarnings(d *Definition, written json.RawMessage) (warnings []string) {
	warn := func(format string, args ...any) {
		warnings = append(warnings, fmt.Sprintf("CompoundFields of index %q: ", d.Name)+fmt.Sprintf(format, args...))
	}
	if len(d.CompoundFields) == 0 {
		if written != nil && json.Unmarshal(written, new([][]string)) != nil {
			warn(`the value is ignored, because it is not a list such as [["Company", "OrderedAt"]]`)
		}
		return warnings
	}
	compoundsMax, fieldsMax := inverted.CompoundLimits()
	if len(d.CompoundFields) > compoundsMax {
		warn("only the first %d lists are used", compoundsMax)
	}
	p, err := s.compile(s.resolveSpec(d))
	isUnusable := func(name string) bool {
		o := p.options[name]
		return !p.hasDynamicFields && !slices.Contains(p.fields, name) ||
			o.Indexing == entry.Search || o.Indexing == entry.NotIndexed || o.Spatial != nil
	}
	for i := 0; i < min(len(d.CompoundFields), compoundsMax) && err == nil; i++ {
		names := d.CompoundFields[i]
		if k := slices.IndexFunc(names, isUnusable); k >= 0 {
			warn("list %d is ignored, because the index has no sortable field %.100q", i+1, names[k])
		} else if len(names) > fieldsMax {
			warn("list %d uses only its first %d fields and the last one", i+1, fieldsMax-1)
		}
	}
	return warnings
}

// tuneCompounds runs one step of building or dropping a compound, if the searches call for it (see
// inverted.Tuner), and wakes the loop for the next step. The index works without these steps, so a
// lack of memory or disk space only postpones them.
func (x *Index) tuneCompounds() error {
	if d := x.spec.Load().static; d != nil && x.InitialBuildDone() {
		x.tuner.Declare(d.CompoundFields)
	}
	var hasWork bool
	err := x.env.View(func(tx *storage.ReadTx) (err error) {
		hasWork, err = x.tuner.HasWork(tx)
		return err
	})
	if !hasWork || err != nil || x.set.opts.Now().Before(x.tuningResumesAt) {
		return err
	}
	rows := min(x.tuningLimit.Max(), tuningRowsMax)
	err = x.env.Update(func(tx *storage.WriteTx) error {
		step := func(source *storage.ReadTx) error { return x.tuner.Step(tx, source, rows) }
		if err := x.env.View(step); err != nil {
			return err
		}
		if err := x.meter.Cover(pacing.Pages, tx.PageBytes()); err != nil {
			return err
		}
		x.tuningLimit.RecordCommit(rows, tx.MemoryShare())
		return markCompoundsCurrent(tx, x.progress)
	})
	switch {
	case err == nil, x.tuningLimit.Shrink(rows, err):
		x.wake()
	case x.env.Failed() == nil && (fault.Of(err) == fault.TooLarge || fault.Of(err) == fault.Unavailable):
		x.log.Warn("failed to change a compound, retrying later", "err", err)
		x.tuningResumesAt = x.set.opts.Now().Add(tuningRetryDelay)
	default:
		return fmt.Errorf("change a compound: %w", err)
	}
	return nil
}

// dropCompoundsAfter drops the compounds if err means that a batch was too large. It reports whether
// there were any, so that the batch may succeed now.
func (x *Index) dropCompoundsAfter(err error) bool {
	if err == nil || fault.Of(err) != fault.TooLarge {
		return false
	}
	dropped, err := x.dropCompounds()
	return dropped > 0 && err == nil
}

func (x *Index) dropCompounds() (dropped int, err error) {
	err = x.env.Update(func(tx *storage.WriteTx) (err error) {
		dropped, err = inverted.DropCompounds(tx)
		return err
	})
	return dropped, err
}

// markCompoundsCurrent records that the compounds reflect the progress p.
func markCompoundsCurrent(tx *storage.WriteTx, p *progress) error {
	if !inverted.HasCompounds(tx) {
		return nil
	}
	return putMeta(tx, compoundsKey, appendProgress(nil, p))
}

// hasOutdatedCompounds reports whether an older build, which does not maintain compounds, has changed
// an index that has some.
func hasOutdatedCompounds(tx storage.Tx) (bool, error) {
	p, err := getProgress(tx)
	if err != nil || !inverted.HasCompounds(tx) {
		return false, err
	}
	marked, err := getMeta(tx, compoundsKey)
	return !bytes.Equal(marked, appendProgress(nil, p)), err
}

// checkCompounds verifies the compounds, unless the next open will drop them.
func checkCompounds(tx storage.Tx) iter.Seq[error] {
	if isOutdated, _ := hasOutdatedCompounds(tx); isOutdated { // checkMetadata reports the error
		return func(func(error) bool) {}
	}
	return inverted.CheckCompounds(tx)
}

func (x *Index) dropOutdatedCompounds() error {
	var isOutdated bool
	err := x.env.View(func(tx *storage.ReadTx) (err error) {
		isOutdated, err = hasOutdatedCompounds(tx)
		return err
	})
	if !isOutdated || err != nil {
		return err
	}
	_, err = x.dropCompounds()
	return err
}
