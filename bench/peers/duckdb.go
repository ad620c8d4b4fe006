package main

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
	"github.com/rookerydb/rookery/bench/workload"
)

// duckDB is the path of a database file. Each call runs the command-line program.
type duckDB string

func withDuckDB(dir string, fn func(workload.Reporter) error) error {
	if err := cmp.Or(checkInstalled("duckdb-cli", "duckdb"), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	return fn(duckDB(filepath.Join(dir, "reports.db")))
}

func (db duckDB) run(input io.Reader, commands ...string) ([]byte, error) {
	cmd := exec.Command("duckdb", append([]string{"-json", "-cmd", "set autoinstall_known_extensions = false", string(db)}, commands...)...)
	cmd.Stdin, cmd.Stderr = input, os.Stderr
	return cmd.Output()
}

func (db duckDB) Load(count int, generate func(int) dataset.Document) error {
	r, w := io.Pipe()
	defer r.Close()
	go func() {
		buffer := bufio.NewWriterSize(w, 1<<20)
		var err error
		for i := 0; i < count && err == nil; i++ {
			err = json.NewEncoder(buffer).Encode(generate(i))
		}
		w.CloseWithError(cmp.Or(err, buffer.Flush()))
	}()
	table, columns := generate(0).Collection, "*"
	if table == dataset.Orders {
		columns += " replace (OrderedAt::timestamp as OrderedAt)"
	}
	_, err := db.run(r, "create table "+table+" as select "+columns+" from (select ID, Body.* from read_ndjson('/dev/stdin'))")
	return err
}

// Report returns the time that DuckDB has measured, which leaves out the start of its process.
func (db duckDB) Report(r dataset.Report) (rows []dataset.ReportRow, took time.Duration, err error) {
	output, err := db.run(strings.NewReader(".timer on\n" + r.DuckDB + ";\n"))
	text, timer, _ := bytes.Cut(output, []byte("Run Time (s): real"))
	var seconds float64
	_, scanErr := fmt.Sscan(string(timer), &seconds)
	err = cmp.Or(err, scanErr, json.Unmarshal(text, &rows))
	return rows, time.Duration(seconds * float64(time.Second)), err
}
