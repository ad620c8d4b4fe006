package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
)

// Answer is the decoded response to a query.
type Answer struct {
	Rows  []Row
	Total *int // the number of matches; nil if the response does not include it
}

// Row is one result of a query. The query's Output determines which fields are set.
type Row struct {
	Number      int
	Revision    int
	CompanyName string
	Place       string
	Country     string
	Count       int
	Sum         float64
}

// Model tracks the orders that a database should contain. A write records only a revision, and
// Check generates the orders. Its methods may be called concurrently.
type Model struct {
	mu        sync.Mutex
	revisions []int   // by order number
	orders    []Order // as of the last Check
}

// NewModel returns a model that contains the first revision of count orders.
func NewModel(count int) *Model { return &Model{revisions: make([]int, count)} }

// Insert adds an order, which the caller must store.
func (m *Model) Insert() Order {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.revisions = append(m.revisions, 0)
	return NewOrder(len(m.revisions)-1, 0)
}

// Update replaces an order with its next revision, which the caller must store.
func (m *Model) Update(number int) Order {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.revisions[number]++
	return NewOrder(number, m.revisions[number])
}

// singleValues holds the fields of an order that a query can sort or group by.
type singleValues = [Product]int

// Check returns an error unless got is a correct answer to q. Orders with equal sort keys may
// appear in any order, because each system breaks ties in its own way.
func (m *Model) Check(q Query, got Answer) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	var matches []singleValues
	for number, revision := range m.revisions {
		if number == len(m.orders) {
			m.orders = append(m.orders, NewOrder(number, revision))
		} else if m.orders[number].Revision != revision {
			m.orders[number] = NewOrder(number, revision)
		}
		if o := &m.orders[number]; q.matches(o) {
			matches = append(matches, o.Values)
		}
	}
	switch {
	case got.Total == nil && q.Output == Count:
		return errors.New("the number of matches is missing")
	case got.Total != nil && *got.Total != len(matches):
		return fmt.Errorf("got %d matches, want %d", *got.Total, len(matches))
	case q.Output == Facet:
		return checkFacet(got.Rows, matches)
	}
	matches = q.sortLeading(matches)
	matches = matches[min(q.Skip, len(matches)):]
	return m.checkPageLocked(q, got.Rows, matches[:min(q.Limit(), len(matches))])
}

// sortLeading returns the matches up to the end of the page, and possibly more, in order. It modifies matches.
func (q Query) sortLeading(matches []singleValues) []singleValues {
	const samplePages = 100
	if end := q.Skip + q.Limit(); end > 0 && len(matches) > samplePages*end {
		slices.SortFunc(matches[:samplePages*end], q.compare)
		bound := matches[end]
		matches = slices.DeleteFunc(matches, func(v singleValues) bool { return q.compare(v, bound) > 0 })
	}
	slices.SortFunc(matches, q.compare)
	return matches
}

func (m *Model) checkPageLocked(q Query, got []Row, want []singleValues) error {
	if len(got) != len(want) {
		return fmt.Errorf("got %d results, want %d", len(got), len(want))
	}
	seen := map[int]bool{}
	for i, row := range got {
		if row.Number < 0 || row.Number >= len(m.revisions) || seen[row.Number] {
			return fmt.Errorf("result %d: order %d is unknown or repeated", i, row.Number)
		}
		seen[row.Number] = true
		o := NewOrder(row.Number, m.revisions[row.Number])
		switch {
		case !q.matches(&o):
			return fmt.Errorf("result %d: order %d does not match", i, row.Number)
		case q.compare(o.Values, want[i]) != 0:
			return fmt.Errorf("result %d: order %d belongs at another position", i, row.Number)
		case q.Output == Projection && row.CompanyName != companyName(o.Values[Company]):
			return fmt.Errorf("result %d: order %d has the wrong company %q", i, row.Number, row.CompanyName)
		case q.Output == Computed && !row.isComputedFrom(o.Values):
			return fmt.Errorf("result %d: order %d has the wrong sum %v or place %q", i, row.Number, row.Sum, row.Place)
		case q.Output != Projection && row.Revision != o.Revision:
			return fmt.Errorf("result %d: order %d has revision %d, want %d", i, row.Number, row.Revision, o.Revision)
		}
	}
	return nil
}

func (r Row) isComputedFrom(v singleValues) bool {
	return int(math.Round(100*r.Sum)) == v[Total]+v[Freight] && r.Place == Country.Format(v[Country])+"-"+PostalCode.Format(v[PostalCode])
}

func checkFacet(rows []Row, matches []singleValues) error {
	type group struct{ count, cents int64 }
	want := map[string]group{}
	for _, values := range matches {
		country := Country.Format(values[Country])
		want[country] = group{want[country].count + 1, want[country].cents + int64(values[Total])}
	}
	got := map[string]group{}
	for _, row := range rows {
		got[row.Country] = group{int64(row.Count), int64(math.Round(row.Sum * 100))}
	}
	if len(rows) != len(want) || !maps.Equal(got, want) {
		return fmt.Errorf("got the groups %v, want %v", got, want)
	}
	return nil
}

func (q Query) matches(o *Order) bool {
	met := 0
	for i, c := range q.Where {
		if slices.ContainsFunc(o.values(c.Field), func(v int) bool { return c.accepts(v, q.Args[i]) }) {
			met++
		}
		if i+1 == q.Alternatives && met > 0 {
			met = q.Alternatives
		}
	}
	if q.IsKeyset && q.compare(o.Values, q.After) <= 0 {
		return false
	}
	return met == len(q.Where) || q.Or && met > 0
}

func (c Condition) accepts(v int, args []int) bool {
	switch c.Operator {
	case NotEqual:
		return v != args[0]
	case Less:
		return v < args[0]
	case Greater:
		return v > args[0]
	case Between, StartsWith:
		return args[0] <= v && v <= args[1]
	default:
		return slices.Contains(args, v)
	}
}

func (q Query) compare(a, b singleValues) int {
	for _, key := range q.OrderBy {
		order := cmp.Compare(a[key.Field], b[key.Field])
		if key.Descending {
			order = -order
		}
		if order != 0 {
			return order
		}
	}
	return 0
}
