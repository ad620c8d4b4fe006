package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
	"github.com/rookerydb/rookery/bench/workload"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"
)

// runReports measures the first answers of reports, and prints how many times as fast Rookery is as the
// better of PostgreSQL and MongoDB. DuckDB, which stores typed columns, is the upper bound.
func runReports(args []string) error {
	flags := flag.NewFlagSet("peers reports", flag.ExitOnError)
	config := workload.Flags(flags)
	bin := flags.String("bin", "bin/rookery", "the server to measure")
	orders := flags.Int("orders", 500_000, "the number of orders")
	names := flags.String("subjects", "rookery,postgres,mongodb,duckdb", "the systems to measure")
	if err := flags.Parse(args); err != nil {
		return err
	}
	known := []workload.ReportSubject{
		workload.NewReportSubject("rookery", workload.HTTPApplication{Server: workload.Server{Bin: *bin}}.Start),
		workload.NewReportSubject("postgres", startPostgresApplication),
		{Name: "mongodb", With: withMongoReporter},
		{Name: "duckdb", With: withDuckDB},
	}
	var subjects []workload.ReportSubject
	for name := range strings.SplitSeq(*names, ",") {
		i := slices.IndexFunc(known, func(s workload.ReportSubject) bool { return s.Name == name })
		if i < 0 {
			return fmt.Errorf("-subjects: %q is not rookery, postgres, mongodb or duckdb", name)
		}
		subjects = append(subjects, known[i])
	}
	list, err := workload.RunReports(config, *orders, subjects)
	return errors.Join(err, workload.Print(os.Stdout, append(list, reportRatios(list)...), config.JSON))
}

func reportRatios(list []workload.Result) (ratios []workload.Result) {
	add := func(name string, ratio float64) { ratios = append(ratios, newRatio(name, ratio)) }
	best := map[string]float64{}
	for _, r := range list {
		if r.Subject == "postgres" || r.Subject == "mongodb" {
			best[r.Name] = min(cmp.Or(best[r.Name], r.Value), r.Value)
		}
	}
	product := 1.0
	for _, r := range list {
		if r.Subject == "rookery" && best[r.Name] > 0 {
			add(r.Name, best[r.Name]/r.Value)
			product *= best[r.Name] / r.Value
		}
	}
	if len(ratios) > 0 {
		add("geometric-mean", math.Pow(product, 1/float64(len(ratios))))
	}
	return ratios
}

// Report gives the query enough memory not to spill, and makes the planner choose parallel hashing.
func (c *postgresApplicationConn) Report(r dataset.Report) (rows []dataset.ReportRow, took time.Duration, err error) {
	settings := "set search_path = " + c.schema + "; set timezone = 'UTC'; set work_mem = '2GB'; set parallel_tuple_cost = 0; " +
		fmt.Sprintf("set enable_sort = %t; set max_parallel_workers_per_gather = %d",
			strings.Contains(r.PostgreSQL, "percentile"), runtime.NumCPU()-1)
	if _, err := c.conn.Exec(context.Background(), settings).ReadAll(); err != nil {
		return nil, 0, err
	}
	var decodeErr error
	began := time.Now()
	_, err = c.run("select json_agg(r) from ("+r.PostgreSQL+") r", func(column []byte) { decodeErr = json.Unmarshal(column, &rows) })
	return rows, time.Since(began), cmp.Or(err, decodeErr)
}

func (c *mongoApplicationConn) Report(r dataset.Report) (rows []dataset.ReportRow, took time.Duration, err error) {
	var pipeline []bson.D
	if err := bson.UnmarshalExtJSON([]byte("["+r.MongoDB+"]"), false, &pipeline); err != nil {
		return nil, 0, err
	}
	// The classic engine is several times as fast as the default for most of these pipelines.
	engine := bson.D{{Key: "setParameter", Value: 1}, {Key: "internalQueryFrameworkControl", Value: "forceClassicEngine"}}
	if err := c.server.client.Database("admin").RunCommand(context.Background(), engine).Err(); err != nil {
		return nil, 0, err
	}
	began := time.Now()
	cursor, err := c.orders.Aggregate(context.Background(), pipeline)
	if err == nil {
		err = cursor.All(context.Background(), &rows)
	}
	return rows, time.Since(began), err
}

func withMongoReporter(dir string, fn func(workload.Reporter) error) error {
	return workload.NewReportSubject("", startMongoApplication).With(dir, func(r workload.Reporter) error { return fn(mongoDates{r}) })
}

// mongoDates stores OrderedAt as a BSON date, as an application would.
type mongoDates struct{ workload.Reporter }

func (m mongoDates) Load(count int, generate func(int) dataset.Document) error {
	return m.Reporter.Load(count, func(i int) dataset.Document {
		doc := generate(i)
		body, _ := bson.Marshal(doc.Body) // A failure would show as a wrong answer.
		elements, _ := bsoncore.Document(body).Elements()
		parts := make([][]byte, len(elements))
		for i, e := range elements {
			if parts[i] = e; e.Key() == dataset.OrderedAt.String() {
				at, _ := time.Parse("2006-01-02T15:04:05", e.Value().StringValue())
				parts[i] = bsoncore.AppendTimeElement(nil, e.Key(), at)
			}
		}
		doc.Body = bson.Raw(bsoncore.BuildDocument(nil, parts...))
		return doc
	})
}
