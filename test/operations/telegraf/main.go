// Command telegraf-ravendb runs Telegraf's ravendb input plugin once, and prints its measurements as
// JSON. It is a module of its own, so that the server does not depend on Telegraf. Building all of
// Telegraf would take many minutes.
//
// Usage:
//
//	telegraf-ravendb URL [DATABASE...]
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/influxdata/telegraf"
	"github.com/influxdata/telegraf/plugins/inputs"
	"github.com/influxdata/telegraf/plugins/inputs/ravendb"
)

func main() {
	if len(os.Args) < 2 {
		exitOnError(fmt.Errorf("usage: %s URL [DATABASE...]", os.Args[0]))
	}
	plugin := inputs.Inputs["ravendb"]().(*ravendb.RavenDB)
	plugin.URL = os.Args[1]
	plugin.DBStatsDBs = os.Args[2:]
	plugin.IndexStatsDBs = os.Args[2:]
	plugin.CollectionStatsDBs = os.Args[2:]
	plugin.Log = logger{}
	exitOnError(plugin.Init())
	var results accumulator
	exitOnError(plugin.Gather(&results))
	exitOnError(json.NewEncoder(os.Stdout).Encode(results.measurements))
}

func exitOnError(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

type measurement struct {
	Name   string
	Tags   map[string]string
	Fields map[string]any
}

// accumulator implements the methods of telegraf.Accumulator that the plugin calls.
type accumulator struct {
	telegraf.Accumulator

	mu           sync.Mutex
	measurements []measurement
}

func (a *accumulator) AddFields(name string, fields map[string]any, tags map[string]string, _ ...time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.measurements = append(a.measurements, measurement{Name: name, Tags: tags, Fields: fields})
}

func (a *accumulator) AddError(err error) { exitOnError(err) }

// logger implements the methods of telegraf.Logger that the plugin calls.
type logger struct{ telegraf.Logger }

func (logger) Debugf(string, ...any) {}

func (logger) Errorf(format string, args ...any) { exitOnError(fmt.Errorf(format, args...)) }
