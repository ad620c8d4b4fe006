package main

import (
	"context"
	"errors"
	"strings"

	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/rookerydb/rookery/bench/workload"
)

// bulkLoadWorkloads lists the workloads that run on a standalone mongod.
var bulkLoadWorkloads = []string{workload.HTTPBulk1, workload.HTTPBulk4}

// standalone is a single mongod without an oplog, for the bulk load workloads. It does not belong
// to a replica set: it embeds replicaSet only to reuse the handling of the process, the client and
// the orders. All its connections share the driver's connection pool.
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

func (s standalone) Connect() (workload.Conn, error) { return &loader{server: s.replicaSet}, nil }

// loader is a workload.Conn that supports only bulkLoadWorkloads. Methods other than Load and Close
// panic, because the embedded Conn is nil.
type loader struct {
	workload.Conn
	server *replicaSet
}

func (l *loader) Close() {}

// Load inserts orders in durable batches of copyRows, the size of one PostgreSQL COPY.
func (l *loader) Load(first, count uint64) error {
	var batch []any
	for i := first; i < first+count; i++ {
		batch = append(batch, withID(l.server.orders[i%uint64(len(l.server.orders))], i))
		if len(batch) < copyRows && i+1 < first+count {
			continue
		}
		if _, err := l.server.collection(1).InsertMany(context.Background(), batch, options.InsertMany().SetOrdered(false)); err != nil {
			return err
		}
		batch = batch[:0]
	}
	return nil
}
