package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/readconcern"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"

	"github.com/rookerydb/rookery/bench/workload"
)

// replicaSet is a set of mongod processes. Every write waits for the journal, as in Rookery.
type replicaSet struct {
	members
	client *mongo.Client
	// orders converted to BSON in advance, so that JSON parsing is not measured; writes use them in
	// rotation
	orders []bson.Raw
}

// newReplicaSet returns a replicaSet with no members yet.
func newReplicaSet(generateOrder workload.OrderGenerator) (*replicaSet, error) {
	s := &replicaSet{orders: make([]bson.Raw, 4096)}
	for i := range s.orders {
		if err := bson.UnmarshalExtJSON(generateOrder(nil, uint64(i)), false, &s.orders[i]); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func openMongoDB(dir string, orders workload.OrderGenerator) (workload.Cluster, error) {
	s, err := newReplicaSet(orders)
	if err != nil {
		return nil, err
	}
	if err = s.open(dir, 3); err == nil {
		err = s.warmUp()
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// warmUp writes to a new replica set, so that the first workload does not pay for the work that
// follows an election, or for the driver's connections.
func (s *replicaSet) warmUp() error {
	const clients, writesPerClient = 32, 40
	orders := s.collection("majority")
	errs := make([]error, clients)
	var wg sync.WaitGroup
	for g := range clients {
		wg.Go(func() {
			for i := 0; i < writesPerClient && errs[g] == nil; i++ {
				_, errs[g] = orders.InsertOne(context.Background(), s.orders[i])
			}
		})
	}
	wg.Wait()
	return errors.Join(errors.Join(errs...), s.Settle())
}

// open starts count mongod processes in subdirectories of dir, forms a replica set of them, and
// waits until all members acknowledge a write.
func (s *replicaSet) open(dir string, count int) error {
	addrs, err := freeAddresses(count)
	if err != nil {
		return err
	}
	var memberConfigs bson.A
	for i, address := range addrs {
		host, port, _ := strings.Cut(address, ":")
		if err := s.start(fmt.Sprint(dir, "/", i), "mongod", "--dbpath", ".", "--bind_ip", host, "--port", port,
			"--replSet", "bench", "--wiredTigerCacheSizeGB", "2", "--nounixsocket"); err != nil {
			return err
		}
		memberConfigs = append(memberConfigs, bson.M{"_id": i, "host": address})
	}
	ctx := context.Background()
	seedClient, err := mongo.Connect(options.Client().SetHosts(addrs[:1]).SetDirect(true))
	if err != nil {
		return err
	}
	defer seedClient.Disconnect(ctx)
	if err := workload.WaitUntil("the replica set is initiated", func() bool {
		return seedClient.Database("admin").RunCommand(ctx, bson.M{"replSetInitiate": bson.M{"_id": "bench", "members": memberConfigs}}).Err() == nil
	}); err != nil {
		return err
	}
	// Left alone, the members would wait ten seconds for their first election.
	if err := workload.WaitUntil("the first member is the primary", func() bool {
		return seedClient.Database("admin").RunCommand(ctx, bson.M{"replSetStepUp": 1}).Err() == nil
	}); err != nil {
		return err
	}
	if s.client, err = mongo.Connect(options.Client().SetHosts(addrs).SetReplicaSet("bench").SetMinPoolSize(32)); err != nil {
		return err
	}
	return s.Settle()
}

// collection returns the orders collection with the write concern w: a number of members, or
// "majority".
func (s *replicaSet) collection(w any) *mongo.Collection {
	return s.client.Database("bench").Collection("orders",
		options.Collection().SetWriteConcern(&writeconcern.WriteConcern{W: w, Journal: new(true)}))
}

// Writer returns a function that inserts one order, with the write concern 1 for workload.PutLocal
// and "majority" for the other writes. For workload.StrictGet, the function finds an order with the
// read concern "linearizable". Writer returns nil for other workloads.
func (s *replicaSet) Writer(workloadName string) (func(uint64) error, error) {
	if workloadName == workload.StrictGet {
		orders := s.collection("majority").Clone(options.Collection().SetReadConcern(readconcern.Linearizable()))
		return func(number uint64) error {
			_, err := orders.FindOne(context.Background(), bson.D{{Key: "_id", Value: orderKey(number)}}).Raw()
			return err
		}, nil
	}
	w, ok := map[string]any{
		workload.PutLocal: 1, workload.PutMajority: "majority", workload.StrictPut32: "majority", workload.StrictPut256: "majority",
	}[workloadName]
	if !ok {
		return nil, nil
	}
	orders := s.collection(w)
	return func(number uint64) error {
		_, err := orders.InsertOne(context.Background(), withID(s.orders[number%uint64(len(s.orders))], number))
		return err
	}, nil
}

func orderKey(number uint64) string { return "orders/" + strconv.FormatUint(number, 10) }

// withID returns a copy of order with an _id derived from number.
func withID(order bson.Raw, number uint64) bson.Raw {
	id := bsoncore.AppendStringElement(nil, "_id", orderKey(number))
	// The slice holds the elements of order, without its length prefix and terminator.
	return bsoncore.BuildDocument(nil, id, order[4:len(order)-1])
}

// Settle waits until every member has all writes, by inserting a document that all members must
// acknowledge.
func (s *replicaSet) Settle() error {
	_, err := s.collection(len(s.members)).InsertOne(context.Background(), bson.M{})
	return err
}

func (s *replicaSet) Close() error {
	defer s.kill()
	if s.client == nil {
		return nil
	}
	return s.client.Disconnect(context.Background())
}
