package inverted_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

func parseValue(b *testing.B, text string) jsondoc.Value {
	b.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		b.Fatal(err)
	}
	return doc.Root()
}

// BenchmarkSearch measures a search for the first 25 hits among 100,000 orders, including the
// transaction. The index has 4 fields, and is built in batches of 16384 orders.
func BenchmarkSearch(b *testing.B) {
	env, w := openBenchIndex(b)
	buildIndex(b, env, w, newOrders(b, 100_000), 16384, 4)
	if err := env.Flush(); err != nil {
		b.Fatal(err)
	}
	company, country := parseValue(b, `"companies/7-A"`), parseValue(b, `"Country 3"`)
	low, high, middle := parseValue(b, "1000"), parseValue(b, "2000"), parseValue(b, "50000")
	day, nextDay := parseValue(b, `"2017-07-20"`), parseValue(b, `"2017-07-21"`)
	byTotal := []inverted.Order{{By: inverted.ByDouble, Field: "Total", Descending: true}}
	for _, bench := range []struct {
		name string
		inverted.Request
	}{
		{"equal/matches=100", inverted.Request{Query: inverted.Equal{Field: "Company", Value: company}}},
		{"equal/matches=1000", inverted.Request{Query: inverted.Equal{Field: "Country", Value: country}}},
		{"range/matches=1000", inverted.Request{Query: inverted.Range{Field: "Total", Low: &low, High: &high}}},
		{"range/matches=50000", inverted.Request{Query: inverted.Range{Field: "Total", Low: &middle}}},
		{
			"range-in-order/matches=50000",
			inverted.Request{Query: inverted.Range{Field: "Total", Low: &middle}, Order: []inverted.Order{{By: inverted.ByValue, Field: "Total"}}},
		},
		{"day/matches=1440", inverted.Request{Query: inverted.Range{Field: "OrderedAt", Low: &day, High: &nextDay}}},
		{
			"equal-and-range/matches=50",
			inverted.Request{
				Query: inverted.And{Terms: []inverted.Query{inverted.Equal{Field: "Company", Value: company}, inverted.Range{Field: "Total", Low: &middle}}},
			},
		},
		{
			"not-equal/matches=99900",
			inverted.Request{
				Query: inverted.And{
					Terms: []inverted.Query{inverted.Exists{Field: "Company"}, inverted.Not{Term: inverted.Equal{Field: "Company", Value: company}}},
				},
			},
		},
		{"ordered/matches=100", inverted.Request{Query: inverted.Equal{Field: "Company", Value: company}, Order: byTotal}},
		{"ordered/matches=1000", inverted.Request{Query: inverted.Equal{Field: "Country", Value: country}, Order: byTotal}},
		{"ordered/matches=100000", inverted.Request{Order: byTotal}},
		{
			"ordered-by-text/matches=1000",
			inverted.Request{Query: inverted.Equal{Field: "Country", Value: country}, Order: []inverted.Order{{By: inverted.ByText, Field: "Total"}}},
		},
		{"ordered-by-two/matches=100000", inverted.Request{Order: []inverted.Order{{By: inverted.ByText, Field: "Country"}, byTotal[0]}}},
	} {
		b.Run(bench.name, func(b *testing.B) {
			b.ReportAllocs()
			total := 0
			for b.Loop() {
				err := env.View(func(tx *storage.ReadTx) error {
					r, err := inverted.NewReader(tx)
					if err != nil {
						return err
					}
					result, err := r.Search(b.Context(), bench.Request)
					if err != nil {
						return err
					}
					n := 0
					for _, err := range result.Hits() {
						if n++; n == 25 || err != nil {
							return err
						}
					}
					total = result.Total
					return nil
				})
				if err != nil {
					b.Fatal(err)
				}
			}
			_ = total
		})
	}
}
