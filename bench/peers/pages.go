package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"strings"

	"github.com/rookerydb/rookery/bench/dataset"
	"github.com/rookerydb/rookery/bench/workload"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

// runRates runs application workloads on one system after another, and prints the ratios of Rookery's rates to
// those of the best peer.
func runRates(args []string) error {
	flags := flag.NewFlagSet("peers rates", flag.ExitOnError)
	config, sizes := workload.Flags(flags), workload.ApplicationFlags(flags)
	var rookery workload.HTTPApplication
	flags.StringVar(&rookery.Server.Bin, "bin", "bin/rookery", "the server to measure")
	flags.BoolVar(&rookery.SkipStatistics, "skip-statistics", true, "do not count the matches of a page, which no peer does")
	names := flags.String("subjects", "rookery,postgres,mongodb", "the systems to measure")
	if err := flags.Parse(args); err != nil {
		return err
	}
	starters := map[string]workload.ApplicationStarter{
		"rookery": rookery.Start, "postgres": startPostgresApplication, "mongodb": startMongoApplication,
	}
	var list []workload.Result
	for name := range strings.SplitSeq(*names, ",") {
		if starters[name] == nil {
			return fmt.Errorf("-subjects: %q is not rookery, postgres or mongodb", name)
		}
		results, err := workload.RunApplication(config, *sizes, name, starters[name])
		if list = append(list, results...); err != nil {
			return errors.Join(err, workload.Print(os.Stdout, list, config.JSON))
		}
	}
	return workload.Print(os.Stdout, append(list, rateRatios(list)...), config.JSON)
}

func rateRatios(list []workload.Result) (ratios []workload.Result) {
	best := map[string]float64{}
	for _, r := range list {
		if r.Subject != "rookery" && r.Unit == "1/s" {
			best[r.Name] = max(best[r.Name], r.Value)
		}
	}
	pages, logSum, worst := 0.0, 0.0, math.Inf(1)
	for _, r := range list {
		if r.Subject != "rookery" || best[r.Name] == 0 {
			continue
		}
		ratio := r.Value / best[r.Name]
		if ratios = append(ratios, newRatio(r.Name, ratio)); strings.HasPrefix(r.Name, workload.Pages) {
			pages, logSum, worst = pages+1, logSum+math.Log(ratio), min(worst, ratio)
		}
	}
	if pages > 0 {
		ratios = append(ratios, newRatio("pages/geometric-mean", math.Exp(logSum/pages)), newRatio("pages/worst", worst))
	}
	return ratios
}

func newRatio(name string, ratio float64) workload.Result {
	return workload.Result{Subject: "ratio", Name: name, Value: ratio, Unit: "x", Rounds: []float64{ratio}}
}

// SetPageIndex needs no new statistics, because the planner takes them from the indexes on single fields.
func (c *postgresApplicationConn) SetPageIndex(index dataset.Index) error {
	if _, err := c.run("drop index if exists {db}.page", nil); err != nil {
		return err
	}
	_, err := c.run("create index page on {db}.orders ("+sqlKeys(index)+")", nil)
	return err
}

func (c *mongoApplicationConn) SetPageIndex(index dataset.Index) error {
	ctx := context.Background()
	if c.server.hasPageIndex {
		if err := c.orders.Indexes().DropOne(ctx, "page"); err != nil {
			return err
		}
	}
	c.server.hasPageIndex = true
	_, err := c.orders.Indexes().CreateOne(ctx, mongo.IndexModel{Keys: mongoKeys(index), Options: options.Index().SetName("page")})
	return err
}

// sqlKeyset compares rows, which an index serves directly.
func sqlKeyset(q dataset.Query, bind func(string) string) string {
	var fields, values []string
	for _, key := range q.OrderBy {
		fields, values = append(fields, sqlField(key.Field)), append(values, bind(key.Field.Format(q.After[key.Field])))
	}
	operator := ">"
	if q.OrderBy[0].Descending {
		operator = "<"
	}
	return fmt.Sprintf("(%s) %s (%s)", strings.Join(fields, ", "), operator, strings.Join(values, ", "))
}

func (c *postgresApplicationConn) ExportCSV(to *bytes.Buffer) error {
	const format = "copy (select doc->>'%s' from %s.orders) to stdout (format csv, header)"
	_, err := c.conn.CopyTo(context.Background(), to, fmt.Sprintf(format, strings.Join(workload.CSVFields(), "', doc->>'"), c.schema))
	return err
}
