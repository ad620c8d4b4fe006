package workload

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// Transactor is an ApplicationConn to a system with transactions on several documents.
type Transactor interface {
	Reporter
	// LoadAndSave runs t as a session does: the client computes the new records. It reports whether it committed.
	LoadAndSave(t dataset.Transaction) (bool, error)
	// Increment runs t with updates that the server computes.
	Increment(t dataset.Transaction) error
}

// A transactionMix has the results commits per second and, with suffixes, "/attempts" for each commit and "/p99".
type transactionMix struct {
	name                string
	warehouses, clients int
	usesPatches         bool
}

const warehousesMax = 8

func transactionMixes() []transactionMix {
	return []transactionMix{
		{"transactions/sessions", warehousesMax, 16, false},
		{"transactions/hot", 1, 48, false},
		{"transactions/patches", warehousesMax, 16, true},
	}
}

func transactionWorkloads() (names []string) {
	for _, m := range transactionMixes() {
		names = append(names, m.name)
	}
	return names
}

// measureTransactions fails if the balances show that an update was lost or applied twice.
func (r *applicationRound) measureTransactions() error {
	return r.withConn(0, func(c ApplicationConn) error {
		system, ok := c.(Transactor)
		if !ok {
			return nil
		}
		err := c.Load(warehousesMax*dataset.WarehouseRecords, dataset.RecordDocument)
		syncDisks()
		var updates atomic.Int64
		for _, m := range transactionMixes() {
			if err == nil && r.wants(m.name) {
				err = r.profile(m.name, func() error { return r.measureTransactionMix(m, &updates) })
			}
		}
		if err != nil {
			return err
		}
		rows, _, err := system.Report(dataset.BalanceReport())
		if err == nil && (len(rows) != 1 || rows[0].V != float64(updates.Load())) {
			err = fmt.Errorf("the sum of the balances is %v after %d updates", rows, updates.Load())
		}
		return err
	})
}

func (r *applicationRound) measureTransactionMix(m transactionMix, updates *atomic.Int64) error {
	const pauseMax = 2 * time.Millisecond
	var commits, conflicts atomic.Int64
	stats, err := r.runSteps(m.name, m.clients, func(c applicationClient) error {
		system, t := c.ApplicationConn.(Transactor), dataset.NewTransaction(c.rng, m.warehouses)
		commits.Add(1)
		updates.Add(int64(len(t.Updates)))
		if m.usesPatches {
			return system.Increment(t)
		}
		for {
			if isCommitted, err := system.LoadAndSave(t); isCommitted || err != nil {
				return err
			}
			conflicts.Add(1)
			<-time.After(time.Duration(c.rng.Int64N(int64(pauseMax))))
		}
	})
	if err == nil {
		r.results.add(m.name, "1/s", stats.rate)
		r.results.add(m.name+"/attempts", "x", 1+float64(conflicts.Load())/float64(commits.Load()))
		r.results.add(m.name+"/p99", "ms", milliseconds(stats.latencies.percentile(99)))
	}
	return err
}

type storedRecord struct {
	dataset.Record
	Metadata struct {
		ChangeVector string `json:"@change-vector"`
	} `json:"@metadata"`
}

func (c *httpApplicationConn) loadRecords(ids []string) ([]storedRecord, error) {
	var response struct{ Results []storedRecord }
	c.responseBody = &bytes.Buffer{}
	defer func() { c.responseBody = nil }()
	if err := c.send("GET", "/docs?id="+strings.Join(ids, "&id="), nil); err != nil {
		return nil, err
	}
	err := json.Unmarshal(c.responseBody.Bytes(), &response)
	return response.Results, err
}

func appendPutRecord(dst []byte, id string, r storedRecord) []byte {
	const format = `{"Type":"PUT","Id":"%s","ChangeVector":"%s","Document":{"Balance":%d,"Text":"%s","@metadata":{"@collection":"Records"}}}`
	return fmt.Appendf(dst, format, id, r.Metadata.ChangeVector, r.Balance, r.Text)
}

func startTransactionBatch(t dataset.Transaction) []byte {
	return appendPutRecord([]byte(`{"Commands":[`), t.Insert, storedRecord{Record: dataset.NewRecord()})
}

func (c *httpApplicationConn) LoadAndSave(t dataset.Transaction) (bool, error) {
	records, err := c.loadRecords(slices.Concat(t.Updates, t.Reads))
	if err != nil {
		return false, err
	}
	body := startTransactionBatch(t)
	for i, id := range t.Updates {
		records[i].Balance++
		body = appendPutRecord(append(body, ','), id, records[i])
	}
	c.startRequest("POST")
	c.out = append(append(c.out, c.base...), "/bulk_docs"...)
	status, err := c.finishRequest(append(body, "]}"...))
	if err == nil && status != http.StatusCreated && status != http.StatusConflict {
		err = fmt.Errorf("save a transaction: status %d", status)
	}
	return status == http.StatusCreated, err
}

func (c *httpApplicationConn) Increment(t dataset.Transaction) error {
	if len(t.Reads) > 0 {
		if _, err := c.loadRecords(t.Reads); err != nil {
			return err
		}
	}
	body := startTransactionBatch(t)
	for _, id := range t.Updates {
		body = fmt.Appendf(body, `,{"Type":"PATCH","Id":"%s","Patch":{"Script":"this.Balance += args.n","Values":{"n":1}}}`, id)
	}
	return c.send("POST", "/bulk_docs", append(body, "]}"...))
}
