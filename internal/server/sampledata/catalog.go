package sampledata

import (
	"fmt"
	"iter"
)

// category is a document in the collection Categories.
type category struct {
	Name        string
	Description string
	Metadata    metadata `json:"@metadata"`
}

// product is a document in the collection Products.
type product struct {
	Name            string
	Supplier        string
	Category        string
	QuantityPerUnit string
	PricePerUnit    cents
	UnitsInStock    int
	UnitsOnOrder    int
	Discontinued    bool
	ReorderLevel    int
	Metadata        metadata `json:"@metadata"`
}

// shipper is a document in the collection Shippers.
type shipper struct {
	Name     string
	Phone    string
	Metadata metadata `json:"@metadata"`
}

// categories yields the categories in ID order.
func (g *generator) categories() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for i, spec := range categorySpecs {
			if !yield(documentID("categories", i+1), category{spec.name, spec.description, metadata{"Categories"}}) {
				return
			}
		}
	}
}

// products generates and yields the products. It shuffles them, so that each category's products
// are spread over the list as if they had been added over the years.
func (g *generator) products() iter.Seq2[string, any] {
	for i, spec := range categorySpecs {
		for _, noun := range spec.goods {
			g.allProducts = append(g.allProducts, g.newProduct(i, noun))
		}
	}
	g.rand.Shuffle(len(g.allProducts), func(i, j int) { g.allProducts[i], g.allProducts[j] = g.allProducts[j], g.allProducts[i] })
	return func(yield func(string, any) bool) {
		for i, p := range g.allProducts {
			if !yield(documentID("products", i+1), p) {
				return
			}
		}
	}
}

// newProduct generates a product of a category. noun is one of the category's goods, such as
// "Cider"; the product's name is a random brand followed by noun.
func (g *generator) newProduct(categoryIndex int, noun string) product {
	spec := categorySpecs[categoryIndex]
	p := product{
		Name:            pick(g, brands) + " " + noun,
		Supplier:        documentID("suppliers", g.intBetween(1, supplierCount)),
		Category:        documentID("categories", categoryIndex+1),
		QuantityPerUnit: fmt.Sprintf(pick(g, spec.packs), pick(g, []int{6, 10, 12, 16, 20, 24, 36, 48})),
		PricePerUnit:    cents(g.intBetween(spec.priceLow, spec.priceHigh) * 5),
		UnitsInStock:    g.intBetween(0, 125),
		ReorderLevel:    5 * g.intBetween(0, 6),
		Discontinued:    g.rand.IntN(10) == 0,
		Metadata:        metadata{"Products"},
	}
	if p.UnitsInStock <= p.ReorderLevel && !p.Discontinued {
		p.UnitsOnOrder = 10 * g.intBetween(1, 10)
	}
	return p
}

// shippers yields the shippers.
func (g *generator) shippers() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for i, name := range shipperNames {
			doc := shipper{name, fmt.Sprintf("(503) 555-01%02d", 31+7*i), metadata{"Shippers"}}
			if !yield(documentID("shippers", i+1), doc) {
				return
			}
		}
	}
}
