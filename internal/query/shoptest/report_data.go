package shoptest

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// ReportDocument is a document for the queries of DrawReport.
type ReportDocument struct {
	ID, Collection string
	Body           string // JSON without metadata
}

var (
	reportWords = []string{"Ann", "ann", "ANNA", "bob", "Bo_b", "50%", "cy", ""}
	// reportDays are the ends of months and years, and the days on which the clocks change in reportZones.
	reportDays = []string{
		"2023-12-31", "2024-01-31", "2024-02-29", "2024-03-10", "2024-03-31", "2024-10-05", "2024-10-27",
		"2024-11-03", "2024-12-30",
	}
	reportZones = []string{"UTC", "Europe/Berlin", "America/New_York", "Asia/Kathmandu", "Australia/Sydney"}
)

func choose[T any](r *rand.Rand, items ...T) T { return items[r.IntN(len(items))] }

// DrawReportDocuments returns orders and companies with nulls, missing fields, empty arrays and dangling
// IDs. Any field can also have one of the oddValues, for which the SQL of a report is not valid.
func DrawReportDocuments(r *rand.Rand, oddValues ...any) (docs []ReportDocument) {
	const orders, companies = 40, 8
	sparse := func(object map[string]any) map[string]any {
		for _, name := range slices.Sorted(maps.Keys(object)) {
			switch r.IntN(14) {
			case 0:
				delete(object, name)
			case 1:
				object[name] = choose(r, append([]any{nil}, oddValues...)...)
			}
		}
		return object
	}
	item := func() map[string]any {
		at, _ := time.Parse(time.DateOnly, choose(r, reportDays...))
		at = at.Add(time.Duration(r.IntN(52)-4) * 30 * time.Minute).Add(choose(r, 0, 0, -250*time.Millisecond))
		return map[string]any{
			"Units": r.IntN(8) - 2, "Price": float64(r.IntN(400)-50) / 40, "Name": choose(r, reportWords...),
			"At":      at.In(time.FixedZone("", choose(r, 0, 0, 3600, -5*3600))).Format(time.RFC3339Nano),
			"Company": choose(r, "companies/", "companies/", "Companies/", "orders/") + strconv.Itoa(r.IntN(companies+1)),
		}
	}
	for i := range orders + companies {
		body, lines := item(), []any{}
		for range r.IntN(4) {
			lines = append(lines, sparse(item()))
		}
		body["Lines"] = lines
		text, _ := json.Marshal(sparse(body)) // All of these values have a JSON form.
		doc := ReportDocument{"orders/" + strconv.Itoa(i), "Orders", string(text)}
		if i >= orders {
			doc.ID, doc.Collection = "companies/"+strconv.Itoa(i-orders), "Companies"
		}
		docs = append(docs, doc)
	}
	return docs
}
