package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/bench/dataset"
	"github.com/rookerydb/rookery/bench/workload"
)

// postgresApplication is a workload.ApplicationServer. Each of its databases is a schema.
type postgresApplication struct{ *postgresCluster }

func startPostgresApplication(dir string, cgroup workload.Cgroup) (workload.ApplicationServer, error) {
	cl, err := newPostgresCluster(dir, cgroup)
	if err != nil {
		return nil, err
	}
	return postgresApplication{cl}, nil
}

func (s postgresApplication) Start() error { return s.start() }

func (s postgresApplication) Encode(doc dataset.Document) ([]byte, error) {
	return json.Marshal(doc.Body)
}

func (s postgresApplication) CreateDatabase(database int) error {
	return s.exec("create schema " + workload.DatabaseName(database) + " " + createOrdersTable)
}

func (s postgresApplication) Connect() (workload.ApplicationConn, error) {
	conn, err := s.dial()
	if err != nil {
		return nil, err
	}
	c := &postgresApplicationConn{conn: conn}
	c.Use(0)
	return c, nil
}

type postgresApplicationConn struct {
	conn          *pgconn.PgConn
	schema        string            // replaces {db} in statements
	prepared      map[string]string // names of the statements for that schema, by SQL text
	preparedCount int
}

func (c *postgresApplicationConn) Close() { _ = c.conn.Close(context.Background()) }

func (c *postgresApplicationConn) Use(database int) {
	c.schema = workload.DatabaseName(database)
	c.prepared = map[string]string{}
}

// run executes a statement, which it prepares on first use, and returns the number of its rows. If
// visit is not nil, it receives the first column of each row, which is valid during the call.
func (c *postgresApplicationConn) run(sql string, visit func(column []byte), params ...[]byte) (int64, error) {
	name, err := c.prepare(sql)
	if err != nil {
		return 0, err
	}
	rows := c.conn.ExecPrepared(context.Background(), name, params, nil, nil)
	for visit != nil && rows.NextRow() {
		visit(rows.Values()[0])
	}
	tag, err := rows.Close()
	return tag.RowsAffected(), err
}

// prepare returns the name of a prepared statement.
func (c *postgresApplicationConn) prepare(sql string) (string, error) {
	if name, ok := c.prepared[sql]; ok {
		return name, nil
	}
	c.preparedCount++
	name := strconv.Itoa(c.preparedCount)
	if _, err := c.conn.Prepare(context.Background(), name, strings.ReplaceAll(sql, "{db}", c.schema), nil); err != nil {
		return "", fmt.Errorf("prepare %s: %w", sql, err)
	}
	c.prepared[sql] = name
	return name, nil
}

// runOnOrder runs a statement whose first parameter is the ID of an order, and which must find or
// change that order.
func (c *postgresApplicationConn) runOnOrder(sql string, order int, params ...[]byte) error {
	id := appendID(nil, uint64(order))
	count, err := c.run(sql, nil, append([][]byte{id}, params...)...)
	if err == nil && count != 1 {
		err = fmt.Errorf("%s is missing", id)
	}
	return err
}

// Load ends with a vacuum, so that autovacuum does not run during a measurement.
func (c *postgresApplicationConn) Load(count int, generate func(int) dataset.Document) error {
	table := c.schema + "." + generate(0).Collection
	if _, err := c.run("create table if not exists "+table+" (like {db}.orders including all)", nil); err != nil {
		return err
	}
	var rows bytes.Buffer
	for i := range count {
		doc := generate(i)
		rows.WriteString(doc.ID + "\t")
		if err := json.NewEncoder(&rows).Encode(doc.Body); err != nil {
			return err
		}
		if (i+1)%copyRows != 0 && i+1 < count {
			continue
		}
		if _, err := c.conn.CopyFrom(context.Background(), &rows, "copy "+table+" from stdin"); err != nil {
			return err
		}
	}
	_, err := c.run("vacuum analyze "+table, nil)
	return err
}

func (c *postgresApplicationConn) CreateIndexes(indexes []dataset.Index) error {
	for _, index := range indexes {
		// A GIN index has no sort order. The planner combines it with the other indexes.
		definition := "(" + sqlKeys(index) + ")"
		if index.Has(dataset.Product) {
			definition = "using gin (" + sqlField(dataset.Product) + " jsonb_path_ops)"
		} else if index.Has(dataset.Comment) {
			definition = "using gin (" + sqlField(dataset.Comment) + ")"
		}
		if _, err := c.run("create index on {db}.orders "+definition, nil); err != nil {
			return err
		}
	}
	_, err := c.run("analyze {db}.orders", nil)
	return err
}

func (c *postgresApplicationConn) IndexShapes([]dataset.Shape) error {
	return c.CreateIndexes(dataset.AllIndexes())
}

// WaitForIndexes does nothing, because PostgreSQL updates indexes together with the table.
func (c *postgresApplicationConn) WaitForIndexes() error { return nil }

func (c *postgresApplicationConn) Query(q dataset.Query) error {
	sql, params := sqlQuery(q)
	_, err := c.run(sql, nil, params...)
	return err
}

func (c *postgresApplicationConn) Answer(q dataset.Query) (answer dataset.Answer, err error) {
	sql, params := sqlQuery(q)
	var rows []string
	if _, err := c.run(sql, func(column []byte) { rows = append(rows, string(column)) }, params...); err != nil {
		return answer, err
	}
	if q.Output == dataset.Count {
		err = json.Unmarshal([]byte(rows[0]), &answer.Total)
	} else {
		err = json.Unmarshal([]byte("["+strings.Join(rows, ",")+"]"), &answer.Rows)
	}
	return answer, err
}

func (c *postgresApplicationConn) Get(order int) error {
	return c.runOnOrder("select doc from {db}.orders where id = $1", order)
}

func (c *postgresApplicationConn) Put(order int, encoded []byte) error {
	const sql = "insert into {db}.orders values ($1, $2) on conflict (id) do update set doc = excluded.doc"
	return c.runOnOrder(sql, order, encoded)
}

func (c *postgresApplicationConn) Patch(order int, employee string) error {
	const sql = "update {db}.orders set doc = jsonb_set(doc, '{Employee}', to_jsonb($2::text)) where id = $1"
	return c.runOnOrder(sql, order, []byte(employee))
}

// GetAndPut uses xmin, the transaction that wrote a row, as the row's version.
func (c *postgresApplicationConn) GetAndPut(order int, encoded []byte) (bool, error) {
	id := appendID(nil, uint64(order))
	var version []byte
	saveVersion := func(column []byte) { version = bytes.Clone(column) }
	if _, err := c.run("select xmin, doc from {db}.orders where id = $1", saveVersion, id); err != nil {
		return false, err
	}
	count, err := c.run("update {db}.orders set doc = $2 where id = $1 and xmin = $3", nil, id, encoded, version)
	return count == 1, err
}

// sqlQuery translates q to a statement whose only column is JSON.
func sqlQuery(q dataset.Query) (string, [][]byte) {
	var params [][]byte
	bind := func(value string) string {
		params = append(params, []byte(value))
		return "$" + strconv.Itoa(len(params))
	}
	dialect := dataset.NewTextDialect(func(c dataset.Condition, args []int) string { return sqlCondition(c, args, bind) })
	conditions := dialect.Conditions(q)
	if q.IsKeyset {
		conditions = append(conditions, sqlKeyset(q, bind))
	}
	orderBy := ""
	if len(q.OrderBy) > 0 {
		orderBy = " order by " + sqlKeys(q.OrderBy)
	}
	from := " from {db}.orders"
	switch {
	case q.Or && q.Limit() > 0:
		// The planner does not merge sorted indexes for "or", so each condition gets its own page.
		for i, condition := range conditions {
			conditions[i] = fmt.Sprintf("(select *%s where %s%s limit %d)", from, condition, orderBy, q.Skip+q.Limit())
		}
		from = " from (select distinct on (id) doc from (" + strings.Join(conditions, " union all ") + ") pages) matches"
	case q.Or:
		from += " where " + strings.Join(conditions, " or ")
	case len(conditions) > 0:
		from += " where " + strings.Join(conditions, " and ")
	}
	page := fmt.Sprintf("select doc%s%s offset %d limit %d", from, orderBy, q.Skip, q.Limit())
	switch q.Output {
	case dataset.Count:
		return "select count(*)" + from, params
	case dataset.Facet:
		const format = "select json_build_object('Country', %[1]s, 'Count', count(*), 'Sum', sum(%[2]s))%[3]s group by %[1]s"
		return fmt.Sprintf(format, sqlField(dataset.Country), sqlField(dataset.Total), from), params
	case dataset.Projection:
		const name = "(select c.doc->'Name' from {db}.companies c where c.id = o.doc->>'Company')"
		return "select json_build_object('Number', doc->'Number', 'CompanyName', " + name + ") from (" + page + ") o", params
	case dataset.Computed:
		const object = `'Number', doc->'Number', 'Revision', doc->'Revision', 'Sum', (doc->'Total')::numeric + (doc->'Freight')::numeric,
			'Place', (doc->>'Country') || '-' || (doc->>'PostalCode')`
		return "select json_build_object(" + object + ") from (" + page + ") o", params
	default:
		return page, params
	}
}

// sqlCondition translates a condition. bind adds a parameter and returns its placeholder.
func sqlCondition(c dataset.Condition, args []int, bind func(string) string) string {
	field := sqlField(c.Field)
	values := make([]string, len(args))
	for i, v := range args {
		values[i] = c.Field.Format(v)
	}
	if c.Field == dataset.Product {
		return field + " @> " + bind(`[{"Product":"`+values[0]+`"}]`)
	}
	if c.Field == dataset.Comment {
		return field + " @@ " + bind(values[0]) + "::tsquery"
	}
	switch c.Operator {
	case dataset.NotEqual:
		return field + " <> " + bind(values[0])
	case dataset.Greater:
		return field + " > " + bind(values[0])
	case dataset.Less:
		return field + " < " + bind(values[0])
	case dataset.Between, dataset.StartsWith: // unlike a pattern, a range allows a generic plan
		return field + " between " + bind(values[0]) + " and " + bind(values[1])
	case dataset.In:
		return field + " = any(" + bind("{"+strings.Join(values, ",")+"}") + ")"
	default:
		return field + " = " + bind(values[0])
	}
}

// sqlField returns the expression that indexes and queries use for a field.
func sqlField(f dataset.Field) string {
	switch {
	case f == dataset.Product:
		return "(doc->'Lines')"
	case f == dataset.Comment:
		return "to_tsvector('simple', doc->>'Comment')"
	case f.IsNumber():
		return "((doc->'" + f.String() + "')::numeric)"
	}
	return "(doc->>'" + f.String() + "')"
}

func sqlKeys(keys []dataset.Key) string {
	texts := make([]string, len(keys))
	for i, key := range keys {
		texts[i] = sqlField(key.Field)
		if key.Descending {
			texts[i] += " desc"
		}
	}
	return strings.Join(texts, ", ")
}
