package dataset_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/bench/dataset"
)

func TestCheck_RejectsWrongAnswers(t *testing.T) {
	const orders = 200
	value := func(row dataset.Row, f dataset.Field) int { return dataset.NewOrder(row.Number, 0).Values[f] }
	var matches, others []dataset.Row
	for number := range orders {
		if row := (dataset.Row{Number: number}); value(row, dataset.ShipVia) == 1 {
			matches = append(matches, row)
		} else {
			others = append(others, row)
		}
	}
	slices.SortFunc(matches, func(a, b dataset.Row) int { return value(b, dataset.Total) - value(a, dataset.Total) })
	page := matches[:25]
	withFirst := func(row dataset.Row) []dataset.Row { return append([]dataset.Row{row}, page[1:]...) }
	where := []dataset.Condition{{Field: dataset.ShipVia}}
	sorted := dataset.Shape{Where: where, OrderBy: []dataset.Key{{Field: dataset.Total, Descending: true}}}
	tied := dataset.Shape{Where: where, OrderBy: []dataset.Key{{Field: dataset.ShipVia}}}

	for _, test := range []struct {
		name  string
		shape dataset.Shape
		rows  []dataset.Row
		total *int
		valid bool
	}{
		{"correct", sorted, page, new(len(matches)), true},
		{"ties in another order", tied, matches[1:26], nil, true},
		{"wrong total", sorted, page, new(25), false},
		{"short page", sorted, page[:24], nil, false},
		{"first match missing", sorted, matches[1:26], nil, false},
		{"repeated order", tied, withFirst(page[1]), nil, false},
		{"unknown order", tied, withFirst(dataset.Row{Number: orders}), nil, false},
		{"no match", dataset.Shape{Where: where}, withFirst(others[0]), nil, false},
		{"wrong revision", sorted, withFirst(dataset.Row{Number: page[0].Number, Revision: 1}), nil, false},
		{"no company", dataset.Shape{Where: where, Output: dataset.Projection}, page, nil, false},
		{"no count", dataset.Shape{Where: where, Output: dataset.Count}, nil, nil, false},
		{"no groups", dataset.Shape{Where: where, Output: dataset.Facet}, nil, nil, false},
	} {
		q := dataset.Query{Shape: &test.shape, Args: [][]int{{1}}}
		err := dataset.NewModel(orders).Check(q, dataset.Answer{Rows: test.rows, Total: test.total})
		if (err == nil) != test.valid {
			t.Errorf("%s: Check() = %v, want valid = %v", test.name, err, test.valid)
		}
	}
}

func TestDocuments_HaveTheStatedSizes(t *testing.T) {
	size := func(doc dataset.Document) int {
		text, err := json.Marshal(doc.Body)
		if err != nil {
			t.Fatal(err)
		}
		return len(text)
	}
	total := 0
	for number := range 100 {
		total += size(dataset.OrderDocument(number))
	}
	if got := total / 100; got < 1050 || got > 1150 {
		t.Errorf("an average order has %d bytes, want about 1100", got)
	}
	order := dataset.NewOrder(0, 0)
	if got := size(order.LargeDocument()); got < 950_000 || got > 1_050_000 {
		t.Errorf("a large order has %d bytes, want about 1 MB", got)
	}
}
