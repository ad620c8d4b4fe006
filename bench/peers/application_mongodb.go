package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"

	"github.com/rookerydb/rookery/bench/dataset"
	"github.com/rookerydb/rookery/bench/workload"
)

// mongoApplication is a workload.ApplicationServer: a single mongod without an oplog. Every write
// waits for the journal. All connections share the driver's connection pool.
type mongoApplication struct {
	dir    string
	cgroup workload.Cgroup
	cmd    *exec.Cmd
	client *mongo.Client

	hasPageIndex bool // the best index for a generated page is not known, so the planner must choose
}

func startMongoApplication(dir string, cgroup workload.Cgroup) (workload.ApplicationServer, error) {
	if err := checkInstalled("mongodb", "mongod"); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	s := &mongoApplication{dir: dir, cgroup: cgroup}
	if err := s.Start(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *mongoApplication) Start() error {
	addrs, err := freeAddresses(1)
	if err != nil {
		return err
	}
	host, port, _ := strings.Cut(addrs[0], ":")
	cmd := exec.Command("mongod", "--dbpath", s.dir, "--bind_ip", host, "--port", port, "--nounixsocket")
	if limit := s.cgroup.LimitBytes; limit > 0 { // the default formula, applied to the limit
		cmd.Args = append(cmd.Args, fmt.Sprint("--wiredTigerCacheSizeGB=", max(0.25, (float64(limit)/(1<<30)-1)/2)))
	}
	if err := s.cgroup.Start(cmd); err != nil {
		return err
	}
	s.cmd = cmd
	// The driver would retry only twice a second, which would count as startup time.
	if err := workload.WaitUntil("mongod accepts connections", func() bool {
		conn, err := net.Dial("tcp", addrs[0])
		return err == nil && conn.Close() == nil
	}); err != nil {
		return err
	}
	durable := &writeconcern.WriteConcern{W: 1, Journal: new(true)}
	if s.client, err = mongo.Connect(options.Client().SetHosts(addrs).SetDirect(true).SetWriteConcern(durable)); err != nil {
		return err
	}
	return s.client.Ping(context.Background(), nil)
}

func (s *mongoApplication) Stop() error {
	return errors.Join(s.client.Disconnect(context.Background()), s.cmd.Process.Signal(syscall.SIGTERM), s.cmd.Wait())
}

func (s *mongoApplication) Close() error {
	if s.client != nil {
		_ = s.client.Disconnect(context.Background()) // Stop may have disconnected it already
	}
	if s.cmd != nil {
		members{s.cmd}.kill()
	}
	return nil
}

func (s *mongoApplication) PID() int { return s.cmd.Process.Pid }

func (s *mongoApplication) Memory() (int64, bool) { return workload.MemoryOf(s.PID()) }

func (s *mongoApplication) Encode(doc dataset.Document) ([]byte, error) {
	body, err := bson.Marshal(doc.Body)
	if err != nil {
		return nil, err
	}
	// The slice holds the elements of body, without its length prefix and terminator.
	return bsoncore.BuildDocument(nil, bsoncore.AppendStringElement(nil, "_id", doc.ID), body[4:len(body)-1]), nil
}

func (s *mongoApplication) CreateDatabase(database int) error {
	return s.client.Database(workload.DatabaseName(database)).CreateCollection(context.Background(), dataset.Orders)
}

func (s *mongoApplication) Connect() (workload.ApplicationConn, error) {
	c := &mongoApplicationConn{server: s}
	c.Use(0)
	return c, nil
}

type mongoApplicationConn struct {
	server *mongoApplication
	orders *mongo.Collection
}

func (c *mongoApplicationConn) Close() {}

func (c *mongoApplicationConn) Use(database int) {
	c.orders = c.server.client.Database(workload.DatabaseName(database)).Collection(dataset.Orders)
}

func (c *mongoApplicationConn) Load(count int, generate func(int) dataset.Document) error {
	collection := c.orders.Database().Collection(generate(0).Collection)
	var batch []bson.Raw
	for i := range count {
		encoded, err := c.server.Encode(generate(i))
		if err != nil {
			return err
		}
		batch = append(batch, encoded)
		if len(batch) < copyRows && i+1 < count {
			continue
		}
		if _, err := collection.InsertMany(context.Background(), batch); err != nil {
			return err
		}
		batch = batch[:0]
	}
	return nil
}

func (c *mongoApplicationConn) CreateIndexes(indexes []dataset.Index) error {
	models := make([]mongo.IndexModel, len(indexes))
	for i, index := range indexes {
		models[i].Keys = mongoKeys(index)
		if index.Has(dataset.Comment) {
			models[i].Options = options.Index().SetDefaultLanguage("none")
		}
	}
	_, err := c.orders.Indexes().CreateMany(context.Background(), models)
	return err
}

func (c *mongoApplicationConn) IndexShapes([]dataset.Shape) error {
	return c.CreateIndexes(dataset.AllIndexes())
}

// WaitForIndexes does nothing, because MongoDB updates indexes together with the collection.
func (c *mongoApplicationConn) WaitForIndexes() error { return nil }

func (c *mongoApplicationConn) Query(q dataset.Query) error {
	ctx := context.Background()
	cursor, err := c.openCursor(ctx, q)
	if err != nil {
		return err
	}
	defer cursor.Close(ctx)
	for {
		if !cursor.Next(ctx) {
			return cursor.Err()
		}
	}
}

func (c *mongoApplicationConn) Answer(q dataset.Query) (dataset.Answer, error) {
	ctx := context.Background()
	cursor, err := c.openCursor(ctx, q)
	if err != nil {
		return dataset.Answer{}, err
	}
	var rows []dataset.Row
	if err := cursor.All(ctx, &rows); err != nil {
		return dataset.Answer{}, err
	}
	if q.Output != dataset.Count {
		return dataset.Answer{Rows: rows}, nil
	}
	total := 0 // without matches, $count returns no row
	if len(rows) > 0 {
		total = rows[0].Count
	}
	return dataset.Answer{Total: &total}, nil
}

// openCursor starts a query. It names the best index in a hint, which saves the planner from trying
// the others. A text search allows no hint, and "or" uses several indexes.
func (c *mongoApplicationConn) openCursor(ctx context.Context, q dataset.Query) (*mongo.Cursor, error) {
	var hint any
	if indexes := q.Indexes(); len(indexes) == 1 && !indexes[0].Has(dataset.Comment) && !c.server.hasPageIndex {
		hint = mongoKeys(indexes[0])
	}
	filter := mongoFilter(q)
	pipeline := []bson.M{{"$match": filter}}
	switch q.Output {
	case dataset.Page, dataset.Stream:
		page := options.Find().SetSort(mongoKeys(q.OrderBy)).SetSkip(int64(q.Skip)).SetLimit(int64(q.Limit()))
		return c.orders.Find(ctx, filter, page.SetHint(hint))
	case dataset.Computed:
		pipeline = append(pipeline,
			bson.M{"$sort": mongoKeys(q.OrderBy)},
			bson.M{"$limit": q.Limit()},
			bson.M{"$project": bson.M{
				"Number": 1, "Revision": 1,
				"Sum": bson.M{"$add": bson.A{"$Total", "$Freight"}}, "Place": bson.M{"$concat": bson.A{"$Country", "-", "$PostalCode"}},
			}})
	case dataset.Count:
		pipeline = append(pipeline, bson.M{"$count": "Count"})
	case dataset.Facet:
		pipeline = append(pipeline,
			bson.M{"$group": bson.M{"_id": "$Country", "Count": bson.M{"$sum": 1}, "Sum": bson.M{"$sum": "$Total"}}},
			bson.M{"$set": bson.M{"Country": "$_id"}})
	case dataset.Projection:
		pipeline = append(pipeline,
			bson.M{"$sort": mongoKeys(q.OrderBy)},
			bson.M{"$skip": q.Skip},
			bson.M{"$limit": q.Limit()},
			bson.M{"$lookup": bson.M{"from": dataset.Companies, "localField": "Company", "foreignField": "_id", "as": "c"}},
			bson.M{"$project": bson.M{"Number": 1, "CompanyName": bson.M{"$first": "$c.Name"}}})
	}
	return c.orders.Aggregate(ctx, pipeline, options.Aggregate().SetHint(hint))
}

func (c *mongoApplicationConn) Get(order int) error {
	return c.orders.FindOne(context.Background(), orderFilter(order)).Err()
}

func (c *mongoApplicationConn) Put(order int, encoded []byte) error {
	_, err := c.orders.ReplaceOne(context.Background(), orderFilter(order), bson.Raw(encoded), options.Replace().SetUpsert(true))
	return err
}

func (c *mongoApplicationConn) Patch(order int, employee string) error {
	result, err := c.orders.UpdateOne(context.Background(), orderFilter(order), bson.M{"$set": bson.M{"Employee": employee}})
	if err == nil && result.MatchedCount != 1 {
		err = fmt.Errorf("%s is missing", dataset.OrderID(order))
	}
	return err
}

// GetAndPut uses the field Revision as the order's version.
func (c *mongoApplicationConn) GetAndPut(order int, encoded []byte) (bool, error) {
	filter := orderFilter(order)
	stored, err := c.orders.FindOne(context.Background(), filter).Raw()
	if err != nil {
		return false, err
	}
	filter["Revision"] = stored.Lookup("Revision")
	result, err := c.orders.ReplaceOne(context.Background(), filter, bson.Raw(encoded))
	return err == nil && result.MatchedCount == 1, err
}

func orderFilter(order int) bson.M { return bson.M{"_id": dataset.OrderID(order)} }

func mongoFilter(q dataset.Query) bson.M {
	dialect := dataset.Dialect[bson.M]{
		Condition: func(c dataset.Condition, args []int) bson.M { return mongoCondition(c, c.Values(args)) },
		And:       func(operands []bson.M) bson.M { return bson.M{"$and": operands} },
		Or:        func(operands []bson.M) bson.M { return bson.M{"$or": operands} },
	}
	conditions := dialect.Conditions(q)
	if q.IsKeyset { // The redundant bound tells the planner where to start in the index.
		first, operator := q.OrderBy[0].Field, "$gte"
		if q.OrderBy[0].Descending {
			operator = "$lte"
		}
		conditions = append(conditions, dialect.Keyset(q), bson.M{mongoField(first): bson.M{operator: first.Value(q.After[first])}})
	}
	switch {
	case len(conditions) == 0:
		return bson.M{}
	case q.Or:
		return bson.M{"$or": conditions}
	}
	return bson.M{"$and": conditions}
}

func mongoCondition(c dataset.Condition, values []any) bson.M {
	if c.Field == dataset.Comment {
		return bson.M{"$text": bson.M{"$search": values[0]}}
	}
	field := mongoField(c.Field)
	switch c.Operator {
	case dataset.NotEqual:
		return bson.M{field: bson.M{"$ne": values[0]}}
	case dataset.Greater:
		return bson.M{field: bson.M{"$gt": values[0]}}
	case dataset.Less:
		return bson.M{field: bson.M{"$lt": values[0]}}
	case dataset.Between, dataset.StartsWith:
		return bson.M{field: bson.M{"$gte": values[0], "$lte": values[1]}}
	case dataset.In:
		return bson.M{field: bson.M{"$in": values}}
	default:
		return bson.M{field: values[0]}
	}
}

func mongoField(f dataset.Field) string {
	if f == dataset.Product {
		return "Lines.Product"
	}
	return f.String()
}

func mongoKeys(keys []dataset.Key) bson.D {
	elements := make(bson.D, len(keys))
	for i, key := range keys {
		elements[i] = bson.E{Key: mongoField(key.Field), Value: 1}
		if key.Field == dataset.Comment {
			elements[i].Value = "text"
		} else if key.Descending {
			elements[i].Value = -1
		}
	}
	return elements
}
