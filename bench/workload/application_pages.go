package workload

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// Names of the workloads on generated pages.
const (
	Pages     = "pages" // queries per second by 8 clients, with a result "pages/N" for each shape
	ExportCSV = "csv"   // orders per second, with the columns of CSVFields
)

// PageIndexer is an ApplicationConn to a system that needs a compound index for each kind of page.
type PageIndexer interface {
	// SetPageIndex replaces the index of the previous call.
	SetPageIndex(index dataset.Index) error
}

// CSVExporter is an ApplicationConn to a system that can write CSV.
type CSVExporter interface {
	// ExportCSV returns the columns of CSVFields for all orders, with a header.
	ExportCSV(to *bytes.Buffer) error
}

// CSVFields returns the columns of ExportCSV.
func CSVFields() []string { return []string{"Company", "Country", "OrderedAt", "Total"} }

// measurePages gives a peer an index on each field, and the best compound index for each shape. Rookery has one
// index with all fields, and adapts it during a warm-up.
func (r *applicationRound) measurePages() error {
	if err := r.load(0, r.orders, dataset.OrderDocument); err != nil {
		return err
	}
	return r.withConn(0, func(c ApplicationConn) error {
		if err := r.measureCSV(c); err != nil || !r.wants(Pages) {
			return err
		}
		peer, isPeer := c.(PageIndexer)
		var indexes []dataset.Index
		for f := range dataset.Product {
			indexes = append(indexes, dataset.Index{{Field: f}})
		}
		if !isPeer {
			indexes = []dataset.Index{slices.Concat(indexes...)}
		}
		err := c.CreateIndexes(indexes)
		shapes := dataset.GeneratePages(r.options.Pages, r.options.PageSeed)
		for i := 0; i < len(shapes) && err == nil; i++ {
			if index := shapes[i].Index; isPeer && len(index) > 1 && (i == 0 || !slices.Equal(index, shapes[i-1].Index)) {
				err = peer.SetPageIndex(index)
			}
			if err == nil {
				err = r.measurePage(c, &shapes[i])
			}
		}
		return err
	})
}

func (r *applicationRound) measurePage(c ApplicationConn, shape *dataset.Shape) error {
	const warmUpQueries = 48
	name, rng := Pages+"/"+shape.Name, rand.New(rand.NewPCG(seed, 0))
	for range warmUpQueries {
		if err := c.Query(shape.NewQuery(rng)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if _, err := r.awaitTuning(); err != nil {
		return err
	}
	if err := r.measureRate(name, queryClients, func(c applicationClient) error { return c.Query(shape.NewQuery(c.rng)) }); err != nil {
		return err
	}
	return r.checkAnswers(name, shape)
}

func (r *applicationRound) measureCSV(c ApplicationConn) error {
	const exports = 3
	exporter, ok := c.(CSVExporter)
	var file bytes.Buffer
	for i := 0; i < exports && ok && r.wants(ExportCSV); i++ {
		file.Reset()
		began := time.Now()
		if err := exporter.ExportCSV(&file); err != nil {
			return err
		}
		r.results.add(ExportCSV, "1/s", float64(r.orders)/time.Since(began).Seconds())
		if lines := bytes.Count(file.Bytes(), []byte{'\n'}); lines != r.orders+1 {
			return fmt.Errorf("the CSV file of %d orders has %d lines", r.orders, lines)
		}
	}
	return nil
}

func (c *httpApplicationConn) ExportCSV(to *bytes.Buffer) error {
	c.responseBody = to
	defer func() { c.responseBody = nil }()
	params := url.Values{"format": {"csv"}, "field": CSVFields(), "query": {"from Orders select " + strings.Join(CSVFields(), ", ")}}
	return c.send("GET", "/streams/queries?"+params.Encode(), nil)
}
