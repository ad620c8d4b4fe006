package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"

	"github.com/rookerydb/rookery/bench/dataset"
	"github.com/rookerydb/rookery/bench/workload"
)

func runApplication(args []string) error {
	flags := flag.NewFlagSet("peers application", flag.ExitOnError)
	config := workload.Flags(flags)
	options := workload.ApplicationFlags(flags)
	subject := flags.String("subject", "postgres", "postgres or mongodb")
	if err := flags.Parse(args); err != nil {
		return err
	}
	starters := map[string]workload.ApplicationStarter{"postgres": startPostgresApplication, "mongodb": startMongoApplication}
	start, ok := starters[*subject]
	if !ok {
		return fmt.Errorf("-subject %q: there are mongodb and postgres", *subject)
	}
	list, err := workload.RunApplication(config, *options, *subject, start)
	if err != nil && len(list) == 0 {
		return err
	}
	return errors.Join(err, workload.Print(os.Stdout, list, config.JSON))
}

// shapeGoals holds the factor by which Rookery should be faster than each peer, by the name of the
// shape. The default is 1.
var shapeGoals = map[string]float64{
	"newest": 1.3, "equal": 1.2, "two-equal": 1.1, "equal-range": 1.2, "range": 1.2, "prefix": 1.2,
	"array": 1.5, "count": 10, "skip": 3, "facet": 5, "search": 5, "stream": 2,
}

// applicationGoals returns the goals of the application workloads. Each ratio must hold against
// both peers.
func applicationGoals() []goal {
	ratios := []goal{{name: workload.QueryBuild}}
	for _, prefix := range []string{workload.IdlePrefix, workload.BusyPrefix} {
		for _, shape := range dataset.Shapes() {
			g := goal{name: prefix + shape.Name}
			factor := cmp.Or(shapeGoals[shape.Name], 1)
			if shape.Output == dataset.Stream { // a time instead of a rate
				g.atMost = 1 / factor
			} else {
				g.atLeast = factor
			}
			ratios = append(ratios, g)
		}
	}
	ratios = append(ratios, []goal{
		{name: workload.PutThenQuery, atLeast: 1.1},
		{name: workload.MixA, atLeast: 1.3},
		{name: workload.MixA + "/p99", atMost: 0.9},
		{name: workload.MixA + "/disk", atMost: 0.9},
		{name: workload.MixF, atLeast: 1.3},
		{name: workload.MixF + "/p99", atMost: 0.5},
		{name: workload.MixF + "/disk", atMost: 0.9},
		{name: workload.LargePut, atLeast: 2},
		{name: workload.LargeGet, atLeast: 1.1},
		{name: workload.LargePatch, atLeast: 1.1},
		{name: workload.LargeResize, atLeast: 1},
		{name: workload.IndexesPut1, atLeast: 1.1},
		{name: workload.IndexesPut32, atLeast: 1.5},
		{name: workload.IndexesMemory, atMost: 0.9},
		{name: workload.BeyondGet, atLeast: 1.1},
		{name: workload.BeyondBuild, atMost: 0.9},
		{name: workload.BeyondQuery, atLeast: 1.1},
		{name: workload.BeyondPut, atLeast: 1.2},
		{name: workload.DatabasesMemory, atMost: 0.9},
		{name: workload.DatabasesFiles, atMost: 0.9},
		{name: workload.DatabasesStart, atMost: 0.9},
	}...)
	var list []goal
	for _, g := range ratios {
		g.kind = "application"
		for _, peer := range []string{"postgres", "mongodb"} {
			g.peer = peer
			list = append(list, g)
		}
	}
	return append(list, goal{kind: "application", name: workload.DatabasesCPU, atMost: 1})
}
