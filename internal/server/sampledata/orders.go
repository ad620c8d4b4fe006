package sampledata

import (
	"iter"
	"time"
)

// order is a document in the collection Orders.
type order struct {
	Company   string
	Employee  string
	OrderedAt date
	RequireAt date
	ShippedAt *date
	ShipTo    address
	ShipVia   string
	Freight   cents
	Lines     []orderLine
	Metadata  metadata `json:"@metadata"`
}

// orderLine is one product in an order.
type orderLine struct {
	Product      string
	ProductName  string
	PricePerUnit cents
	Quantity     int
	Discount     cents // the fraction of the price in hundredths; 5 is encoded as 0.05, and means 5%
}

// orderDays is the number of days over which the orders are spread, starting at firstOrderDate.
const orderDays = 672

// unshippedCount is the number of the newest orders that have not been shipped.
const unshippedCount = 21

func firstOrderDate() time.Time { return time.Date(1996, time.July, 4, 0, 0, 0, 0, time.UTC) }

// orders yields the orders, oldest first.
func (g *generator) orders() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for n := range orderCount {
			if !yield(documentID("orders", n+1), g.newOrder(n)) {
				return
			}
		}
	}
}

func (g *generator) newOrder(n int) order {
	buyer := g.rand.IntN(companyCount)
	day := firstOrderDate().AddDate(0, 0, n*orderDays/orderCount)
	o := order{
		Company:   documentID("companies", buyer+1),
		Employee:  documentID("employees", g.intBetween(1, employeeCount)),
		OrderedAt: date(day),
		RequireAt: date(day.AddDate(0, 0, 14*pick(g, []int{1, 2, 2, 2, 2, 3}))),
		ShipTo:    g.customers[buyer].Address,
		ShipVia:   documentID("shippers", g.intBetween(1, shipperCount)),
		Freight:   cents(g.intBetween(15, 9000) * g.intBetween(1, 3)),
		Lines:     g.newLines(n),
		Metadata:  metadata{"Orders"},
	}
	if n < orderCount-unshippedCount {
		shipped := date(day.AddDate(0, 0, g.intBetween(1, 21)))
		o.ShippedAt = &shipped
	}
	return o
}

// newLines generates one to six lines for order n. The first line has product n modulo
// productCount, so that every product is ordered at least once.
//
// Each further line advances the product by the same random step. The products are distinct,
// because productCount (77) is coprime to 1 through 5, so up to five equal steps never return to an
// earlier product.
func (g *generator) newLines(n int) []orderLine {
	step := g.intBetween(1, productCount-1)
	var lines []orderLine
	for k := range pick(g, []int{1, 2, 2, 2, 3, 3, 3, 4, 5, 6}) {
		lines = append(lines, g.newLine(n, (n+k*step)%productCount))
	}
	return lines
}

func (g *generator) newLine(n, productIndex int) orderLine {
	p := g.allProducts[productIndex]
	price := p.PricePerUnit
	if n < orderCount/3 {
		price -= price / 5 // the earliest orders had 20% lower prices
	}
	return orderLine{
		Product:      documentID("products", productIndex+1),
		ProductName:  p.Name,
		PricePerUnit: price,
		Quantity:     pick(g, []int{1, 2, 3, 4, 5, 6, 8, 10, 12, 15, 16, 18, 20, 20, 21, 24, 25, 28, 30, 30, 35, 40, 50, 60, 70, 120}),
		Discount:     cents(pick(g, []int{0, 0, 0, 0, 0, 0, 5, 10, 15, 20, 25})),
	}
}
