package etl_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// sqlScript is the task's transform. It loads a document with the ID prefix "once/" to the
// insert-only table log, and any other document to orders, with one row in items for each of its
// Values.
const sqlScript = `
if (id(this).startsWith('once/')) loadToLog({Value: this.Value});
else {
	loadToOrders({Value: this.Value});
	for (const v of this.Values) loadToItems({Value: v});
}`

// Clients put, change and delete documents while the task's owner is killed twice. Documents with
// the prefix "once/" are written only once, and go to an insert-only table, where a batch that is
// loaded twice would leave duplicate rows. Each owner stores its term with the task's position in
// the table rookery_position, so a new term there shows that another node has taken over.
//
// The document bad/1 violates a constraint, so it must be listed as a dead letter, with "Load" as
// the step of the ETL task at which it failed.
func TestSQL_SurvivesKilledOwners(t *testing.T) {
	for _, s := range []*sqlServer{postgresServer, mariaServer} {
		t.Run(s.Name, func(t *testing.T) {
			db := s.newDatabaseWithTables(t, `CREATE TABLE orders (id varchar(99) PRIMARY KEY, value int CHECK (value >= 0));
CREATE TABLE items (id varchar(99), value int, FOREIGN KEY (id) REFERENCES orders (id)); CREATE TABLE log (id varchar(99), value int)`)
			c := startNodes(t)
			defineSQLTask(t, c, db)
			stop := startSQLWrites(t, c)
			awaitMoreRows := func() {
				t.Helper()
				count := func() int {
					n, _ := strconv.Atoi(db.mustExec("SELECT count(*) FROM log")[0])
					return n
				}
				before := count()
				thirdparty.Await(t, "rows arrive", func() error {
					if n := count(); n < before+200 {
						return fmt.Errorf("the table log has %d rows, want 200 more than before", n)
					}
					return nil
				})
			}
			for range 2 {
				awaitMoreRows()
				owner, term := awaitTaskOwner(t, c), db.mustExec("SELECT term FROM rookery_position")
				c.Kill(owner)
				thirdparty.Await(t, "another node takes over", func() error {
					if slices.Equal(db.mustExec("SELECT term FROM rookery_position"), term) {
						return fmt.Errorf("the term is still %s", term)
					}
					return nil
				})
				awaitMoreRows()
				c.Restart(owner)
			}
			stop()
			thirdparty.Await(t, "the rows equal the documents", func() error { return compareSQLRows(t.Context(), c, db) })
			t.Logf("%s insert-only rows", db.mustExec("SELECT count(*) FROM log")[0])
			thirdparty.Await(t, "the refused document is listed", func() error {
				var list struct{ Results []struct{ ID, Step string } }
				if err := c.Do(t.Context(), 0, "GET etl/dead-letters?name=dw", nil, &list); err != nil || fmt.Sprint(list.Results) != "[{bad/1 Load}]" {
					return fmt.Errorf("unexpected response %v (error: %w)", list, err)
				}
				return nil
			})
		})
	}
}

// orderPutCommand returns a batch command that stores a document in the collection Orders, with the
// fields Value and Values.
func orderPutCommand(id string, value int, values ...int) nodes.Object {
	return nodes.Put(id, nodes.Object{"Value": value, "Values": append([]int{}, values...), "@metadata": nodes.Object{"@collection": "Orders"}})
}

// defineSQLTask stores three documents, of which bad/1 violates the CHECK constraint of the table
// orders, and creates the ETL task "dw", which loads into db.
func defineSQLTask(t *testing.T, c *nodes.Cluster, db *sqlDatabase) {
	t.Helper()
	// The request needs the newest cluster version, which a cluster that has just started may not
	// have reached yet, so it is retried.
	c.WaitUntil("the connection string is stored", func() error {
		return c.Do(t.Context(), 0, "PUT admin/connection-strings",
			nodes.Object{"Name": "dw", "Type": "Sql", "FactoryName": db.factory, "ConnectionString": db.connectionString()},
			nil)
	})
	must(t, c.Do(t.Context(), 0, "POST bulk_docs", nodes.Batch(orderPutCommand("orders/0", 1), orderPutCommand("bad/1", -1), orderPutCommand("orders/1", 1)), nil))
	must(t, c.Do(t.Context(), 0, "PUT admin/etl", nodes.Object{
		"Name": "dw", "EtlType": "Sql", "ConnectionStringName": "dw", "QuoteTables": false, "SqlTables": db.options("orders", "items", "log").Definition.Tables,
		"Transforms": []nodes.Object{{"Name": "orders", "Collections": []string{"Orders"}, "Script": sqlScript}},
	}, nil))
}

// startSQLWrites writes to all nodes in turn, using separate documents for each node. Failed
// requests are not retried.
func startSQLWrites(t *testing.T, c *nodes.Cluster) (stop func()) {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		random, ticks := rand.New(rand.NewPCG(seed, 0)), time.Tick(10*time.Millisecond)
		for i := 0; ctx.Err() == nil; i++ {
			<-ticks
			node := i % nodes.Count
			id := fmt.Sprintf("orders/%d-%d", node, random.IntN(50))
			change := orderPutCommand(id, i, random.Perm(random.IntN(4))...)
			if random.IntN(5) == 0 {
				change = nodes.Object{"Type": "DELETE", "Id": id}
			}
			_ = c.Do(t.Context(), node, "POST bulk_docs",
				nodes.Batch(change, orderPutCommand(fmt.Sprint("once/a", i), i), orderPutCommand(fmt.Sprint("once/b", i), i)),
				nil)
		}
	})
	stop = func() {
		cancel()
		writer.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// awaitTaskOwner waits until the ETL task "dw" has an owner, and returns the index of that node.
func awaitTaskOwner(t *testing.T, c *nodes.Cluster) (owner int) {
	t.Helper()
	c.WaitUntil("the task has an owner", func() error {
		var stats struct{ Results []struct{ Owner string } }
		if err := c.Do(t.Context(), 0, "GET etl/stats?name=dw", nil, &stats); err != nil || len(stats.Results) != 1 || stats.Results[0].Owner == "" {
			return fmt.Errorf("unexpected response %v (error: %w)", stats, err)
		}
		owner = int(stats.Results[0].Owner[0] - 'A')
		return nil
	})
	return owner
}

// compareSQLRows computes the script's rows from the documents of each node, and compares them with
// the tables.
func compareSQLRows(ctx context.Context, c *nodes.Cluster, db *sqlDatabase) error {
	got := db.mustExec("SELECT 'orders', id, value FROM orders UNION ALL SELECT 'items', id, value FROM items UNION ALL SELECT 'log', id, value FROM log")
	slices.Sort(got)
	for node := range nodes.Count {
		var orders struct {
			Results []struct {
				Value    int
				Values   []int
				Metadata struct {
					ID string `json:"@id"`
				} `json:"@metadata"`
			}
		}
		if err := c.Do(ctx, node, "POST queries", nodes.Object{"Query": "from Orders"}, &orders); err != nil {
			return err
		}
		var want []string
		for _, d := range orders.Results {
			addRow := func(table string, value int) {
				want = append(want, fmt.Sprintf("%s|%s|%d", table, d.Metadata.ID, value))
			}
			if strings.HasPrefix(d.Metadata.ID, "once/") {
				addRow("log", d.Value)
			} else if d.Value >= 0 {
				addRow("orders", d.Value)
			}
			for _, v := range d.Values {
				addRow("items", v)
			}
		}
		if slices.Sort(want); !slices.Equal(got, want) {
			i := 0
			for i < min(len(got), len(want)) && got[i] == want[i] {
				i++
			}
			return fmt.Errorf("the tables have %d rows, but the documents of node %s give %d; they first differ at %q and %q", len(got), nodes.Tag(node),
				len(want), got[i:min(i+3, len(got))], want[i:min(i+3, len(want))])
		}
	}
	return nil
}
