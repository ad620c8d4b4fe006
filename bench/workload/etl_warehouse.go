package workload

import (
	"encoding/json"
	"errors"
	"fmt"
)

// Warehouse is a PostgreSQL server that serves as the ETL destination.
type Warehouse interface {
	// ConnectionString returns the server's connection string in the format of Npgsql, the .NET
	// driver for PostgreSQL: "Host=...;Port=...;Database=...".
	ConnectionString() string
	// Run executes statements, and returns the number of rows that the last one returned.
	Run(statements string) (rows int, err error)
	// Copy executes a COPY FROM STDIN statement, with lines as its input.
	Copy(statement string, lines []byte) error
	Close() error
}

// recreateOrdersTable recreates the destination table, with one column for each field of an order.
const recreateOrdersTable = `drop table if exists orders;
create table orders (id text primary key, no text, company text, employee text, orderedat timestamp, freight numeric, lines jsonb, note text)`

// RunETLToWarehouse measures ETL from s.Bin to PostgreSQL. For each round, it calls open to start a
// server in a new directory.
func RunETLToWarehouse(c *Config, subject string, s Server, open func(dir string) (Warehouse, error)) ([]Result, error) {
	return runETLRounds(c, subject, s, PostgresETLWorkloads(), func(r *etlRound) error {
		w, err := open(r.dir)
		if err != nil {
			return err
		}
		return errors.Join(r.measureWarehouseETL(w), w.Close())
	})
}

// measureWarehouseETL measures COPY and each kind of ETL task, every one on a recreated table.
// Warehouse.Run returns only a number of rows, so the checks are queries that return one row if
// their condition holds, and none otherwise.
func (r *etlRound) measureWarehouseETL(w Warehouse) error {
	lines, err := r.buildCopyInput()
	if err != nil {
		return err
	}
	deleteTask := func() error { return nil }
	task := func(script string) func() error {
		return func() (err error) {
			deleteTask, err = r.createTask("Sql", fmt.Sprintf(`"FactoryName":"Npgsql","ConnectionString":%q`, w.ConnectionString()), script,
				`,"QuoteTables":false,"SqlTables":[{"TableName":"orders","DocumentIdColumn":"id"}]`)
			if err != nil {
				return err
			}
			return r.waitUntil("PostgreSQL has the last order", func() bool {
				rows, _ := w.Run(fmt.Sprintf("select from orders where id = 'orders/%d'", r.count))
				return rows == 1
			})
		}
	}
	copyAll := func() error { return w.Copy("copy orders from stdin", lines) }
	for _, m := range []struct {
		name string
		work func() error
	}{{ETLCopy, copyAll}, {ETLPostgres, task("")}, {ETLPostgresJS, task(etlScript)}, {ETLPostgresReplace, task("")}} {
		if !r.config.wants(m.name) {
			continue
		}
		_, err := w.Run(recreateOrdersTable)
		// For the replace workload, preload all rows but the last. The task counts as finished when
		// the last row appears.
		if err == nil && m.name == ETLPostgresReplace {
			err = copyAll()
			_, runErr := w.Run(fmt.Sprintf("delete from orders where id = 'orders/%d'", r.count))
			err = errors.Join(err, runErr)
		}
		if _, runErr := w.Run("checkpoint"); errors.Join(err, runErr) != nil {
			return errors.Join(err, runErr)
		}
		if err := r.measureRate(m.name, m.work); err != nil {
			return err
		}
		if rows, err := w.Run(fmt.Sprintf("select from orders having count(*) = %d", r.count)); err != nil || rows != 1 {
			return errors.Join(fmt.Errorf("%s: not all orders have a row", m.name), err)
		}
		if err := deleteTask(); err != nil {
			return err
		}
	}
	return nil
}

// buildCopyInput returns the rows that a task would produce, as input for COPY. Orders contain no
// characters that COPY needs escaped.
func (r *etlRound) buildCopyInput() (lines []byte, _ error) {
	for i := range r.count {
		var o struct {
			No, Company, Employee, OrderedAt, Note string
			Freight, Lines                         json.RawMessage
		}
		if err := json.Unmarshal(r.source.orders(nil, i+1), &o); err != nil {
			return nil, err
		}
		lines = fmt.Appendf(lines, "orders/%d\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", i+1, o.No, o.Company, o.Employee,
			o.OrderedAt, o.Freight, o.Lines, o.Note)
	}
	return lines, nil
}
