package sampledata

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"
)

// The number of documents in each collection. Each collection also has one HiLo document, which is
// why Count includes collectionCount. Client libraries expect 1,059 documents in total.
const (
	categoryCount = 8
	companyCount  = 91
	employeeCount = 9
	orderCount    = 830
	productCount  = 77
	regionCount   = 4
	shipperCount  = 3
	supplierCount = 29

	collectionCount = 8

	// Count is the number of documents that Documents yields.
	Count = categoryCount + companyCount + employeeCount + orderCount + productCount + regionCount + shipperCount +
		supplierCount + collectionCount
)

// seed is fixed because the generated data appears in user guides, and a test checks its hash.
const seed = 0x526f6f6b657279

// Documents yields the ID and JSON text of all Count documents. It always yields the same bytes in
// the same order.
//
// Each text is a single line with @metadata.@collection set, and belongs to the caller. The last
// documents, one per collection, are the HiLo documents from which clients reserve ID ranges, such
// as "Raven/Hilo/orders". They cover every number used here, so an ID that is reserved later never
// collides with a sample document.
func Documents() iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		g := newGenerator()
		for _, generate := range []func() iter.Seq2[string, any]{
			g.categories, g.suppliers, g.products, g.regions, g.employees, g.shippers, g.companies, g.orders, hiloDocuments,
		} {
			for id, doc := range generate() {
				if !yield(id, encode(doc)) {
					return
				}
			}
		}
	}
}

// generator holds the random source, and the generated data that later documents refer to.
type generator struct {
	rand        *rand.Rand
	surnames    []string // unused surnames, shuffled; each names at most one company or supplier
	allProducts []product
	customers   []company
}

func newGenerator() *generator {
	g := &generator{rand: rand.New(rand.NewPCG(seed, 1))}
	g.surnames = append(g.surnames, surnames...)
	g.rand.Shuffle(len(g.surnames), func(i, j int) { g.surnames[i], g.surnames[j] = g.surnames[j], g.surnames[i] })
	return g
}

// intBetween returns a random integer from lo to hi, inclusive.
func (g *generator) intBetween(lo, hi int) int { return lo + g.rand.IntN(hi-lo+1) }

// pick returns a random element of items. Callers repeat an element to make it more likely.
func pick[T any](g *generator, items []T) T { return items[g.rand.IntN(len(items))] }

// takeSurname returns a surname that no other company or supplier uses.
func (g *generator) takeSurname() string {
	name := g.surnames[len(g.surnames)-1]
	g.surnames = g.surnames[:len(g.surnames)-1]
	return name
}

// cents is an amount of money. It is encoded as a JSON number with at most two decimals, so 1850
// becomes 18.5.
type cents int

// MarshalJSON encodes c without converting it to a float, so that the output never depends on
// rounding.
func (c cents) MarshalJSON() ([]byte, error) {
	text := fmt.Sprintf("%d.%02d", int(c)/100, int(c)%100)
	return []byte(strings.TrimSuffix(strings.TrimRight(text, "0"), ".")), nil
}

// metadata is the @metadata of a document, which names its collection.
type metadata struct {
	Collection string `json:"@collection"`
}

// documentID returns the ID of the nth document with the given prefix, as a client of node A would
// generate it.
func documentID(prefix string, n int) string { return fmt.Sprintf("%s/%d-A", prefix, n) }

// encode returns doc as one line of JSON, without escaping &, < and >.
func encode(doc any) []byte {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	if err := e.Encode(doc); err != nil {
		panic("BUG: cannot encode sample document: " + err.Error())
	}
	return bytes.TrimRight(out.Bytes(), "\n")
}
