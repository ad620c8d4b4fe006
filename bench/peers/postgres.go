package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/bench/workload"
)

// createOrdersTable is the conventional schema for documents: the ID as primary key, and the
// document as JSONB.
const createOrdersTable = `create table orders (id text primary key, doc jsonb not null)`

// statements holds the statements that each connection prepares, by name.
var statements = map[string]string{
	"get":   `select doc from orders where id = $1`,
	"put":   `insert into orders (id, doc) values ($1, $2) on conflict (id) do update set doc = excluded.doc`,
	"find":  `select doc from orders where doc->>'Company' = $1 limit 25`,
	"group": `select doc->>'Company', count(*) from orders group by 1`,
	"patch": `update orders set doc = jsonb_set(doc, '{Freight}', to_jsonb((doc->>'Freight')::numeric + 1)) where id = $1`,
}

// copyRows is the number of rows per COPY. Loading in batches limits the work that a failure loses,
// at no measurable cost.
const copyRows = 10_000

// postgres is a workload.Database on a single PostgreSQL server that was started for it.
type postgres struct {
	*postgresCluster
	orders workload.OrderGenerator
}

// openPostgres starts a PostgreSQL server with a new data directory dir, and creates the table of
// orders.
func openPostgres(dir string, orders workload.OrderGenerator) (workload.Database, error) {
	cl, err := newPostgresCluster(dir, workload.Cgroup{})
	if err != nil {
		return nil, err
	}
	db := &postgres{postgresCluster: cl, orders: orders}
	if err := db.exec(createOrdersTable); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// exec executes sql on a new connection.
func (cl *postgresCluster) exec(sql string) error {
	conn, err := cl.dial()
	if err != nil {
		return err
	}
	defer conn.Close(context.Background())
	return conn.Exec(context.Background(), sql).Close()
}

// CreateIndex creates an expression index, which serves queries on the same expression.
func (db *postgres) CreateIndex(field string) error {
	return db.exec(fmt.Sprintf("create index on orders ((doc->>'%s')); analyze orders", field))
}

func (db *postgres) DefineIndex(field string) error { return db.CreateIndex(field) }

// BuildIndex gathers no statistics, unlike CreateIndex, because no query follows.
func (db *postgres) BuildIndex(field string) (func() error, error) {
	deleteIndex := func() error { return db.exec("drop index rebuilt") }
	return deleteIndex, db.exec(fmt.Sprintf("create index rebuilt on orders ((doc->>'%s'))", field))
}

func (db *postgres) PatchAll() error {
	return db.exec(`update orders set doc = jsonb_set(doc, '{Freight}', to_jsonb((doc->>'Freight')::numeric + 1))`)
}

// WaitForIndexes does nothing, because PostgreSQL updates indexes together with the table.
func (db *postgres) WaitForIndexes() error { return nil }

// DiskUsage returns the disk usage after a checkpoint, which releases the files of the write-ahead
// log that are no longer needed.
func (db *postgres) DiskUsage() (int64, error) {
	if err := db.exec("checkpoint"); err != nil {
		return 0, err
	}
	return workload.AllocatedBytes(db.dir)
}

// Restart crashes the server, and returns the time from its next start until an order has been
// read.
func (db *postgres) Restart() (time.Duration, error) {
	if err := db.crash(); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := db.start(); err != nil {
		return 0, err
	}
	c, err := db.Connect()
	if err != nil {
		return 0, err
	}
	defer c.Close()
	err = c.Get(0)
	return time.Since(began), err
}

func (db *postgres) Connect() (workload.Conn, error) {
	conn, err := db.dial()
	if err != nil {
		return nil, err
	}
	for name, sql := range statements {
		if _, err := conn.Prepare(context.Background(), name, sql, nil); err != nil {
			return nil, errors.Join(fmt.Errorf("prepare %s: %w", name, err), conn.Close(context.Background()))
		}
	}
	return &postgresConn{conn: conn, orders: db.orders}, nil
}

// postgresConn uses pgconn, the low-level layer of pgx, which needs less CPU because it converts no
// values.
type postgresConn struct {
	conn   *pgconn.PgConn
	orders workload.OrderGenerator
	id     []byte
	body   []byte
}

func (c *postgresConn) Close() { _ = c.conn.Close(context.Background()) }

func appendID(dst []byte, order uint64) []byte {
	return strconv.AppendUint(append(dst, "orders/"...), order, 10)
}

func (c *postgresConn) Get(order uint64) error {
	c.id = appendID(c.id[:0], order)
	rows := c.conn.ExecPrepared(context.Background(), "get", [][]byte{c.id}, nil, nil)
	found := rows.NextRow() && len(rows.Values()[0]) > 0
	if _, err := rows.Close(); err != nil {
		return err
	}
	if !found {
		return fmt.Errorf("%s is missing", c.id)
	}
	return nil
}

func (c *postgresConn) Find(order uint64) error {
	c.body = c.orders(c.body[:0], order)
	return c.queryNonEmpty("find", workload.ExtractCompany(c.body))
}

func (c *postgresConn) Group() error { return c.queryNonEmpty("group") }

// queryNonEmpty runs a prepared statement and reads all rows. It returns an error if there are
// none.
func (c *postgresConn) queryNonEmpty(statement string, params ...[]byte) error {
	rows := c.conn.ExecPrepared(context.Background(), statement, params, nil, nil)
	count := 0
	for rows.NextRow() {
		count++
	}
	if _, err := rows.Close(); err != nil {
		return err
	}
	if count == 0 {
		return fmt.Errorf("%s found nothing", statement)
	}
	return nil
}

// GetIfChanged is a plain Get, because PostgreSQL has no conditional reads.
func (c *postgresConn) GetIfChanged(order uint64) error { return c.Get(order) }

func (c *postgresConn) Put(order uint64) error {
	c.id, c.body = appendID(c.id[:0], order), c.orders(c.body[:0], order)
	_, err := c.conn.ExecPrepared(context.Background(), "put", [][]byte{c.id, c.body}, nil, nil).Close()
	return err
}

// Batch pipelines all statements. They form one implicit transaction.
func (c *postgresConn) Batch(first, count uint64) error {
	var batch pgconn.Batch
	for i := first; i < first+count; i++ {
		batch.ExecPrepared("put", [][]byte{appendID(nil, i), c.orders(nil, i)}, nil, nil)
	}
	return c.conn.ExecBatch(context.Background(), &batch).Close()
}

func (c *postgresConn) Patch(orders []uint64) error {
	var batch pgconn.Batch
	for _, order := range orders {
		batch.ExecPrepared("patch", [][]byte{appendID(nil, order)}, nil, nil)
	}
	return c.conn.ExecBatch(context.Background(), &batch).Close()
}

// Load copies orders in durable batches of copyRows. Orders contain no characters that COPY needs
// escaped.
func (c *postgresConn) Load(first, count uint64) error {
	for i := first; i < first+count; {
		c.body = c.body[:0]
		for end := min(i+copyRows, first+count); i < end; i++ {
			c.body = append(appendID(c.body, i), '\t')
			c.body = append(c.orders(c.body, i), '\n')
		}
		if _, err := c.conn.CopyFrom(context.Background(), bytes.NewReader(c.body), "copy orders (id, doc) from stdin"); err != nil {
			return err
		}
	}
	return nil
}
