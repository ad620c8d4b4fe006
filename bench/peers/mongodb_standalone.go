package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/rookerydb/rookery/bench/workload"
)

// standaloneWorkloads returns the workloads that run on a standalone mongod.
func standaloneWorkloads() []string {
	return []string{
		workload.HTTPBulk1, workload.HTTPBulk4, workload.HTTPLoad1, workload.HTTPLoad4, workload.HTTPRebuild,
		workload.HTTPGet1, workload.HTTPGet32, workload.HTTPPut1, workload.HTTPPut32,
		workload.HTTPBatch100, workload.HTTPPatch100,
	}
}

// runStandalone measures the selected standaloneWorkloads.
func runStandalone(c *workload.Config) ([]workload.Result, error) {
	supported := standaloneWorkloads()
	if len(c.Only) == 0 {
		c.Only = supported
	}
	if slices.ContainsFunc(c.Only, func(name string) bool { return !slices.Contains(supported, name) }) {
		return nil, fmt.Errorf("-only: there are %s", strings.Join(supported, ", "))
	}
	return workload.RunDatabase(c, "mongodb", openStandalone)
}

// standalone is a single mongod without an oplog. It does not belong to a replica set: it embeds
// replicaSet only to reuse the handling of the process, the client and the orders. All its
// connections share the driver's connection pool.
type standalone struct{ *replicaSet }

func openStandalone(dir string, orders workload.OrderGenerator) (workload.Database, error) {
	s, err := newReplicaSet(orders)
	if err != nil {
		return nil, err
	}
	addrs, err := freeAddresses(1)
	if err != nil {
		return nil, err
	}
	host, port, _ := strings.Cut(addrs[0], ":")
	if err = s.start(dir, "mongod", "--dbpath", ".", "--bind_ip", host, "--port", port, "--nounixsocket"); err == nil {
		s.client, err = mongo.Connect(options.Client().SetHosts(addrs).SetDirect(true))
	}
	if err == nil {
		err = s.Settle() // waits for the server, and creates the collection
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return standalone{s}, nil
}

func (s standalone) BuildIndex(field string) (func() error, error) {
	indexes := s.collection(1).Indexes()
	name, err := indexes.CreateOne(context.Background(), mongo.IndexModel{Keys: bson.D{{Key: field, Value: 1}}})
	return func() error { return indexes.DropOne(context.Background(), name) }, err
}

func (s standalone) Connect() (workload.Conn, error) {
	return &standaloneConn{server: s.replicaSet, orders: s.collection(1)}, nil
}

// standaloneConn is a workload.Conn that supports only standaloneWorkloads. The methods for other
// workloads panic, because the embedded Conn is nil.
//
// A standalone mongod has no transactions, so Batch and Patch are durable but not atomic.
type standaloneConn struct {
	workload.Conn
	server *replicaSet
	orders *mongo.Collection
}

func (c *standaloneConn) Close() {}

func (c *standaloneConn) order(number uint64) bson.Raw {
	return withID(c.server.orders[number%uint64(len(c.server.orders))], number)
}

func (c *standaloneConn) Get(order uint64) error {
	_, err := c.orders.FindOne(context.Background(), bson.D{{Key: "_id", Value: orderKey(order)}}).Raw()
	return err
}

func (c *standaloneConn) Put(order uint64) error {
	_, err := c.orders.InsertOne(context.Background(), c.order(order))
	return err
}

// Batch stores only new orders, which is all that batch/100 needs.
func (c *standaloneConn) Batch(first, count uint64) error {
	batch := make([]any, count)
	for i := range count {
		batch[i] = c.order(first + i)
	}
	_, err := c.orders.InsertMany(context.Background(), batch, options.InsertMany().SetOrdered(false))
	return err
}

func (c *standaloneConn) Patch(orders []uint64) error {
	increment := bson.D{{Key: "$inc", Value: bson.D{{Key: "Freight", Value: 1}}}}
	updates := make([]mongo.WriteModel, len(orders))
	for i, order := range orders {
		filter := bson.D{{Key: "_id", Value: orderKey(order)}}
		updates[i] = mongo.NewUpdateOneModel().SetFilter(filter).SetUpdate(increment)
	}
	result, err := c.orders.BulkWrite(context.Background(), updates, options.BulkWrite().SetOrdered(false))
	if err == nil && result.ModifiedCount != int64(len(orders)) {
		err = fmt.Errorf("patched %d of %d orders", result.ModifiedCount, len(orders))
	}
	return err
}

// Load inserts orders in durable batches of copyRows, the size of one PostgreSQL COPY.
func (c *standaloneConn) Load(first, count uint64) error {
	for end := first + count; first < end; first += copyRows {
		if err := c.Batch(first, min(copyRows, end-first)); err != nil {
			return err
		}
	}
	return nil
}
