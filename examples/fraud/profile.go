package fraud

import (
	"context"
	"math"
	"time"

	"github.com/rookerydb/rookery/client"
)

// Profiles is a map-reduce index with one result for each customer. It stores the sum of squares
// rather than the standard deviation, because sums can be reduced again and the standard deviation
// can be derived from them.
var Profiles = client.Index{
	Name: "Customers/Profiles",
	Maps: []string{`
		from p in docs.Payments
		select new {
			p.Customer,
			Count = 1,
			Abroad = p.Country == p.Home ? 0 : 1,
			Total = p.Amount,
			Squares = p.Amount * p.Amount,
			Largest = p.Amount
		}`},
	Reduce: `
		from r in results
		group r by r.Customer into g
		select new {
			Customer = g.Key,
			Count = g.Sum(x => x.Count),
			Abroad = g.Sum(x => x.Abroad),
			Total = g.Sum(x => x.Total),
			Squares = g.Sum(x => x.Squares),
			Largest = g.Max(x => x.Largest)
		}`,
}

// Profile is one result of the index, and summarizes the payments of one customer. Count is their
// number, and Abroad the number of payments outside of the home country. Total is the sum of the
// amounts, and Squares the sum of their squares.
type Profile struct {
	Customer       string
	Count, Abroad  int
	Total, Squares float64
	Largest        float64
}

// ProfileOf returns the profile of a customer. If the customer has no payments, ok is false.
func ProfileOf(ctx context.Context, store *client.Store, customer string) (p *Profile, ok bool, err error) {
	const query = "from index 'Customers/Profiles' where Customer = $customer"
	return client.First(client.Query[Profile](ctx, store.Session(), query, client.Param("customer", customer)))
}

// Build creates the index, and waits up to timeout until it has processed all payments.
func Build(ctx context.Context, store *client.Store, timeout time.Duration) error {
	if err := store.PutIndexes(ctx, Profiles); err != nil {
		return err
	}
	_, err := client.All(client.Query[Profile](ctx, store.Session(), "from index 'Customers/Profiles' limit 1",
		client.WaitForNonStale(timeout)))
	return err
}

// Mean returns the average amount.
func (p *Profile) Mean() float64 { return p.Total / float64(p.Count) }

// StdDev returns the standard deviation of the amounts.
func (p *Profile) StdDev() float64 {
	mean := p.Mean()
	return math.Sqrt(max(p.Squares/float64(p.Count)-mean*mean, 0))
}
