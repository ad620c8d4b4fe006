package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/rookerydb/rookery/bench/dataset"
)

// LoadAndSave locks the rows that it will change. Like a session of Rookery, it takes two round trips.
func (c *postgresApplicationConn) LoadAndSave(t dataset.Transaction) (bool, error) {
	load := postgresPipeline{conn: c}
	load.add("begin")
	load.add("select doc from {db}.records where id = any($1) order by id for update", sqlArray(t.Updates))
	load.addReads(t)
	records, err := load.send()
	if err != nil {
		return false, err
	}
	save := postgresPipeline{conn: c}
	save.addInsert(t)
	for i, id := range t.Updates {
		records[i].Balance++
		save.add("update {db}.records set doc = $2 where id = $1", []byte(id), encodeRecord(records[i]))
	}
	save.add("commit")
	_, err = save.send()
	return err == nil, err
}

func (c *postgresApplicationConn) Increment(t dataset.Transaction) error {
	if len(t.Reads) > 0 {
		load := postgresPipeline{conn: c}
		load.addReads(t)
		if _, err := load.send(); err != nil {
			return err
		}
	}
	save := postgresPipeline{conn: c}
	save.addInsert(t)
	for _, id := range t.Updates {
		const sql = "update {db}.records set doc = jsonb_set(doc, '{Balance}', to_jsonb((doc->'Balance')::int + 1)) where id = $1"
		save.add(sql, []byte(id))
	}
	_, err := save.send()
	return err
}

// A postgresPipeline sends statements in one round trip. Without "begin", they are one transaction.
type postgresPipeline struct {
	conn  *postgresApplicationConn
	batch pgconn.Batch
	err   error
}

func (p *postgresPipeline) add(sql string, params ...[]byte) {
	name, err := p.conn.prepare(sql)
	p.err = cmp.Or(p.err, err)
	p.batch.ExecPrepared(name, params, nil, nil)
}

func (p *postgresPipeline) addReads(t dataset.Transaction) {
	for _, id := range t.Reads {
		p.add("select doc from {db}.records where id = $1", []byte(id))
	}
}

func (p *postgresPipeline) addInsert(t dataset.Transaction) {
	p.add("insert into {db}.records values ($1, $2)", []byte(t.Insert), encodeRecord(dataset.NewRecord()))
}

// send returns the rows of all statements.
func (p *postgresPipeline) send() (records []dataset.Record, err error) {
	if p.err != nil {
		return nil, p.err
	}
	results, err := p.conn.conn.ExecBatch(context.Background(), &p.batch).ReadAll()
	for _, result := range results {
		for _, row := range result.Rows {
			var r dataset.Record
			err = cmp.Or(err, json.Unmarshal(row[0], &r))
			records = append(records, r)
		}
	}
	return records, err
}

func sqlArray(ids []string) []byte { return []byte("{" + strings.Join(ids, ",") + "}") }

func encodeRecord(r dataset.Record) []byte {
	return fmt.Appendf(nil, `{"Balance":%d,"Text":"%s"}`, r.Balance, r.Text)
}
