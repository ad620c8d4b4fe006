package schema

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/spelling"
)

// Hint reports a part of a query that is probably a mistake, or that does less than it seems to. It is
// encoded as JSON, so the names of its fields are part of the HTTP API.
type Hint struct {
	Kind string // one of HintKinds
	// Name is the collection, field or index that the hint is about.
	Name string
	// Suggestion is the existing name or path that was probably meant, if there is one.
	Suggestion string `json:",omitempty"`
	Message    string
	// Query is the whole query as it was probably meant, if that is known. It takes the same parameters.
	Query string `json:",omitempty"`
}

// The kinds of hints. docs/reference/query-hints.md describes them.
const (
	UnknownCollection = "UnknownCollection"
	UnknownField      = "UnknownField"
	AmbiguousName     = "AmbiguousName"
	OpenRange         = "OpenRange"
	EmptyCondition    = "EmptyCondition"
	TypeMismatch      = "TypeMismatch"
	MissingField      = "MissingField"
	Wildcard          = "Wildcard"
	SeparateItems     = "SeparateItems"
	ArchivedDocuments = "ArchivedDocuments"
	InvalidValues     = "InvalidValues"
	FewCandidates     = "FewCandidates"
	IndexNotBuilt     = "IndexNotBuilt"
)

// HintKinds returns the kinds of hints.
func HintKinds() []string {
	return []string{
		UnknownCollection, UnknownField, AmbiguousName, OpenRange, EmptyCondition, TypeMismatch, MissingField,
		Wildcard, SeparateItems, ArchivedDocuments, InvalidValues, FewCandidates, IndexNotBuilt,
	}
}

// AppendHints appends the hints that list does not have yet. Once it has HintsMax, it takes only hints
// of other kinds, so that none of them goes unnoticed.
func AppendHints(list []Hint, hints ...Hint) []Hint {
	for _, hint := range hints {
		isRedundant := func(other Hint) bool {
			return other.Kind == hint.Kind && (len(list) >= HintsMax || other.Message == hint.Message)
		}
		if !slices.ContainsFunc(list, isRedundant) {
			list = append(list, hint)
		}
	}
	return list
}

// NewHint returns a hint with the given message, followed by "Did you mean …?" if suggestion is not
// empty.
func NewHint(kind, name, suggestion, message string) Hint {
	if suggestion != "" {
		message += fmt.Sprintf(" Did you mean %q?", suggestion)
	}
	return Hint{Kind: kind, Name: name, Suggestion: suggestion, Message: message}
}

// Mention is a field that a query refers to.
type Mention struct {
	Path string
	Name string // the path as the query has it; empty if that is Path
	// AltPath is a second path that the query's name may mean, and is usually empty. For example,
	// the quoted name 'a.b' may be a path, or one field with a dot in its name. There is no hint if
	// either path exists.
	AltPath string
	// Indexed is true if an index serves the field. A hint then requires a complete scan that
	// proves the field absent; a sample is not enough.
	Indexed bool
}

// QueryFields provides the fields that a query refers to.
type QueryFields interface {
	// NamesHash returns the same hash for all queries on the same collection and fields.
	NamesHash() uint64
	// Mentions returns the fields.
	Mentions() []Mention
}

// cachedHints holds the hints of a query, with the period and the collection state for which they
// were computed. Time is divided into numbered periods of length recheckInterval, and work for
// hints is repeated at most once in each.
type cachedHints struct {
	period int64
	state  CollectionState
	hints  []Hint
}

// Hints returns the hints for a query. The caller must not modify the slice. For a query without
// mistakes that was already checked in the current second, the cost is one map lookup.
//
// It returns the errors of ctx and of the store.
func (p *Presence) Hints(ctx context.Context, source Source, queryFields QueryFields, now time.Time) ([]Hint, error) {
	hash, period := queryFields.NamesHash(), now.UnixNano()/int64(recheckInterval)
	p.mu.RLock()
	cached, ok := p.hintCache[hash]
	p.mu.RUnlock()
	ok = ok && cached.period == period && !source.IsExhaustive
	if ok && cached.hints == nil {
		return nil, nil
	}
	return p.computeHints(ctx, source, queryFields, period, cached, ok)
}

// computeHints is the slow path of Hints. cached is the query's entry in the cache, and
// startedWithoutCommits is true if that entry is from the current period. Its hints are then reused
// if the collection has not changed since.
func (p *Presence) computeHints(
	ctx context.Context, source Source, queryFields QueryFields, period int64, cached cachedHints, isFresh bool,
) ([]Hint, error) {
	entry := cachedHints{period: period}
	err := p.withCollection(ctx, source, func(c Collection) (err error) {
		entry.state, err = c.currentState()
		if isFresh = isFresh && entry.state == cached.state; err == nil && !isFresh && entry.state.Documents == 0 {
			entry.hints, err = collectionHints(c)
		}
		return err
	})
	if err == nil && isFresh {
		return cached.hints, nil
	}
	if err == nil && entry.state.Documents > 0 {
		h := hintBuilder{Presence: p, source: source, period: period, scanBudget: queryScanMax}
		entry.hints, err = h.fieldHints(ctx, queryFields.Mentions())
	}
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	evictIfFull(p.hintCache, cachedHintsMax)
	p.hintCache[queryFields.NamesHash()] = entry
	return entry.hints, nil
}

// collectionHints returns the hint for a query on c, which has no documents. The hint suggests a
// non-empty collection with a similar name, if there is one. There is no hint for a query on all
// documents, nor for a name longer than pathBytesMax.
func collectionHints(c Collection) ([]Hint, error) {
	if c.Name == "" || len(c.Name) > pathBytesMax {
		return nil, nil
	}
	collections, err := c.Store.Collections(c.Tx)
	var names []string
	for _, other := range collections {
		if other.Documents > 0 {
			names = append(names, other.Name)
		}
	}
	message := fmt.Sprintf("The collection %q has no documents.", c.Name)
	return []Hint{NewHint(UnknownCollection, strings.Clone(c.Name), spelling.Suggest(c.Name, names...), message)}, err
}

// hintBuilder computes the hints for the fields of one query.
type hintBuilder struct {
	*Presence
	source     Source
	period     int64
	scanBudget int64        // number of documents that may still be scanned
	sample     *Description // loaded when the first suggestion needs it
}

func (h *hintBuilder) fieldHints(ctx context.Context, mentions []Mention) (hints []Hint, err error) {
	for _, m := range mentions {
		if len(hints) == HintsMax {
			break
		}
		m.Name = strings.Clone(cmp.Or(m.Name, m.Path))
		if len(m.Path) > pathBytesMax || slices.ContainsFunc(hints, func(existing Hint) bool { return existing.Name == m.Name }) {
			continue
		}
		hint, err := h.fieldHint(ctx, m.Path, m.Name, m.Indexed)
		if err == nil && hint != nil && m.AltPath != "" {
			var altHint *Hint
			if altHint, err = h.fieldHint(ctx, m.AltPath, m.Name, m.Indexed); altHint == nil {
				hint = nil
			}
		}
		if err != nil {
			return nil, err
		}
		if hint != nil {
			hints = append(hints, *hint)
		}
	}
	return hints, nil
}

// fieldHint returns the hint for one field, or nil if the field exists or there is too little
// evidence that it is a mistake.
//
// It continues the scan for the field, within fieldScanMax and the query's remaining budget. A scan
// that stops at its limit is not continued until the next period. If the scan proves the field
// absent, there is a hint. If the scan is unfinished, there is a hint only if indexed is false, a
// sample lacks the field too, and that sample suggests what was meant.
func (h *hintBuilder) fieldHint(ctx context.Context, path, name string, indexed bool) (hint *Hint, err error) {
	err = h.withField(ctx, h.source, path, func(c Collection, field *fieldState) error {
		limit, readBefore := min(fieldScanMax, max(h.scanBudget, 0)), field.documentsRead
		if field.limitReachedInPeriod == h.period {
			limit = 0
		}
		if h.source.IsExhaustive {
			limit = math.MaxInt64
		}
		result, err := field.resume(ctx, c, path, limit)
		h.scanBudget -= field.documentsRead - readBefore
		if result == unknown {
			field.limitReachedInPeriod = h.period
		}
		if err != nil || result == present || result == unknown && (indexed || !field.probed) {
			return err
		}
		if err := h.updateSuggestion(ctx, c, field, name); err != nil {
			return err
		}
		if field.suggestion.dotted {
			message := fmt.Sprintf("%q is read as a path. For the field with this name, give the collection an alias, as in: as d where d.%s",
				name, QuoteName(name))
			hint = new(NewHint(UnknownField, name, "", message))
			return nil
		}
		inCollection := ""
		if c.Name != "" {
			inCollection = " in " + field.suggestion.collection
		}
		message := fmt.Sprintf("No document%s has the field %q.", inCollection, name)
		if result == unknown {
			// Without a similar name, this is more likely a rare field than a mistake.
			if field.suggestion.path == "" {
				return nil
			}
			message = fmt.Sprintf("The field %q was not found in a sample of the documents%s.", name, inCollection)
		}
		if strings.Contains(strings.TrimLeft(name, "0123456789-"), "-") && !strings.Contains(field.suggestion.path, "-") {
			message += " To subtract, put spaces around the minus sign."
		}
		hint = new(NewHint(UnknownField, name, field.suggestion.path, message))
		return nil
	})
	return hint, err
}
