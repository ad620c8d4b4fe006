package schema

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Profile is what hints know about the values in a collection. It is immutable, and may be slightly
// out of date.
type Profile struct {
	Sample *Description
	// HasArchived reports that an archived document has been found. In a large collection, that may
	// take several profiles.
	HasArchived bool

	state   CollectionState
	builtAt time.Time
}

// profileSlot holds the latest profile of a collection.
type profileSlot struct {
	building sync.Mutex // held while the next profile is built
	latest   atomic.Pointer[Profile]
}

// archivedPath is the stored mark of an archived document.
const archivedPath = "@metadata.@archived"

// Profile returns the profile of a collection, which the caller has just seen in the given state. It
// builds a new one if the collection has changed and that is due. It returns the errors of ctx and of
// the store.
func (p *Presence) Profile(ctx context.Context, collection string, state CollectionState, now time.Time) (*Profile, error) {
	slot := p.profileSlot(collection)
	latest := slot.latest.Load()
	if latest.isUsable(state, now) {
		return latest, nil
	}
	if latest == nil || state.Documents <= tinyDocumentsMax {
		slot.building.Lock()
	} else if !slot.building.TryLock() {
		return latest, nil
	}
	defer slot.building.Unlock()
	if latest = slot.latest.Load(); latest.isUsable(state, now) {
		return latest, nil
	}
	next := &Profile{state: state, builtAt: now}
	scanMax := int64(fieldScanMax)
	if state.Documents > fieldScanMax { // One scan cannot finish, so it should not delay the query.
		scanMax = partialScanMax
	}
	err := p.withField(ctx, Source{Collection: collection}, archivedPath, func(c Collection, field *fieldState) error {
		result, err := field.resume(ctx, c, archivedPath, scanMax)
		if next.HasArchived = result == present; err == nil {
			next.Sample, err = Describe(ctx, c, Options{Sample: probeSize})
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	slot.latest.Store(next)
	return next, nil
}

// LatestProfile is like Profile for a collection whose state the caller does not know.
func (p *Presence) LatestProfile(ctx context.Context, collection string, now time.Time) (*Profile, error) {
	var state CollectionState
	err := p.withCollection(ctx, Source{Collection: collection}, func(c Collection) (err error) {
		state, err = c.currentState()
		return err
	})
	if err != nil {
		return nil, err
	}
	return p.Profile(ctx, collection, state, now)
}

// isUsable reports whether p, which may be nil, need not be rebuilt. Sampling takes longer in larger
// collections, and single writes matter less there.
func (p *Profile) isUsable(state CollectionState, now time.Time) bool {
	switch {
	case p == nil:
		return false
	case p.state == state:
		return true
	case state.Documents <= tinyDocumentsMax, state.Documents > 2*p.state.Documents:
		return false
	case state.Documents <= fieldScanMax:
		return now.Sub(p.builtAt) < recheckInterval
	}
	return now.Sub(p.builtAt) < largeProfileInterval
}

func (p *Presence) profileSlot(collection string) *profileSlot {
	p.mu.RLock()
	slot := p.profiles[collection]
	p.mu.RUnlock()
	if slot != nil {
		return slot
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if slot = p.profiles[collection]; slot == nil {
		evictIfFull(p.profiles, profilesMax)
		slot = &profileSlot{}
		p.profiles[strings.Clone(collection)] = slot
	}
	return slot
}

// HasArchived reports whether a collection has archived documents. Like IsAbsent, it may read all of them.
func (p *Presence) HasArchived(ctx context.Context, collection string) (bool, error) {
	absent, err := p.IsAbsent(ctx, Source{Collection: collection}, archivedPath)
	return !absent && err == nil, err
}

// Values summarizes the values that a sample has at a path, where arrays count as their items.
type Values struct {
	Documents int  // the number of documents that have the path
	IsInArray bool // the path passes through an array, or ends in one
	Examples  []json.RawMessage
	kinds     uint8 // a bit for each jsondoc.Kind other than Null and Array
}

// AreAll reports whether there are values of the given kind, and no others apart from null.
func (v *Values) AreAll(kind jsondoc.Kind) bool { return v.kinds == 1<<kind }

// Numbers returns the summary of values that are all numbers.
func Numbers() Values { return Values{kinds: 1 << jsondoc.Number} }

// IndexedValues returns the summary of a field of an index that has numbers or the given strings.
func IndexedValues(hasNumbers bool, texts []string) (v Values) {
	if hasNumbers {
		v = Numbers()
	}
	for _, text := range texts {
		v.kinds |= 1 << jsondoc.String
		v.Examples = append(v.Examples, jsondoc.AppendString(nil, strings.ToValidUTF8(text[:min(len(text), 64)], "")))
	}
	return v
}

// Values returns the values of the sample at a path. It knows nothing about paths through dictionaries.
func (d *Description) Values(path fieldpath.Path) (v Values) {
	if len(path) > 0 && path[len(path)-1].Name == fieldpath.Size {
		return Numbers()
	}
	f, isInArray := d.find(path)
	if f == nil && len(path) > 1 {
		return d.dateParts(path)
	}
	if v.IsInArray = isInArray || f != nil && f.items != nil; f != nil && !d.Truncated {
		v.Documents = f.Count
	}
	for ; f != nil; f = f.items {
		for _, t := range f.Types {
			v.kinds |= 1 << t.Kind
		}
		if len(f.Samples) > 0 {
			v.Examples = f.Samples
		}
	}
	v.kinds &^= 1<<jsondoc.Null | 1<<jsondoc.Array
	return v
}

// dateParts returns the values for a path that may end in a part of a date, such as Year.
func (d *Description) dateParts(path fieldpath.Path) Values {
	last := len(path) - 1
	parent, _ := d.find(path[:last])
	if parent == nil || len(parent.Samples) == 0 {
		return Values{}
	}
	example, err := jsondoc.Parse(parent.Samples[0])
	part, ok := example.Root().Member(path[last].Name)
	if err != nil || !ok {
		return Values{}
	}
	return Values{kinds: 1 << part.Kind(), Examples: []json.RawMessage{part.Raw()}}
}

// IsArray reports whether the sample has an array with items at a path.
func (d *Description) IsArray(path fieldpath.Path) bool {
	f, _ := d.find(path)
	return f != nil && f.items != nil
}

func (d *Description) find(path fieldpath.Path) (f *Field, isInArray bool) {
	f = &d.root
	for _, step := range path {
		for f.fields[step.Name] == nil && f.items != nil {
			f, isInArray = f.items, true
		}
		if f = f.fields[step.Name]; f == nil {
			break
		}
	}
	return f, isInArray
}
