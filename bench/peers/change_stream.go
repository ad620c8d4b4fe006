package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"sync"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/rookerydb/rookery/bench/workload"
)

// changeStream reads orders from a MongoDB change stream. It runs a single mongod as a replica set,
// which change streams require.
type changeStream struct {
	replicaSet
	generateOrder workload.OrderGenerator
	resumeToken   bson.Raw // position before the first order
}

const changeStreamTimeout = 5 * time.Minute // for one Load or Read

func openChangeStream(dir string, orders workload.OrderGenerator) (workload.Feed, error) {
	s := &changeStream{generateOrder: orders}
	if err := s.open(dir, 1); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Load inserts orders 1 to count. It first saves the position of the change stream, so that each
// Read can start before the first order.
func (s *changeStream) Load(count uint64) error {
	ctx, cancel := context.WithTimeout(context.Background(), changeStreamTimeout)
	defer cancel()
	orders := s.collection("majority")
	stream, err := orders.Watch(ctx, mongo.Pipeline{})
	if err != nil {
		return err
	}
	s.resumeToken = stream.ResumeToken()
	if err := stream.Close(ctx); err != nil {
		return err
	}
	var batch []bson.Raw
	for i := uint64(1); i <= count; i++ {
		var order bson.Raw
		if err := bson.UnmarshalExtJSON(s.generateOrder(nil, i), false, &order); err != nil {
			return err
		}
		if batch = append(batch, withID(order, i)); len(batch) < 1000 && i < count {
			continue
		}
		if _, err := orders.InsertMany(ctx, batch); err != nil {
			return err
		}
		batch = batch[:0]
	}
	return nil
}

// Read reads count orders from the change stream, and invokes the callback with the order number
// (the field No) of every order. If decode is set, it first decodes each batch into workload.Order
// values. Unlike a Rookery subscription worker, it does not save its position after each batch.
func (s *changeStream) Read(count uint64, decode bool, each func(no string)) error {
	ctx, cancel := context.WithTimeout(context.Background(), changeStreamTimeout)
	defer cancel()
	stream, err := s.collection("majority").Watch(ctx, mongo.Pipeline{},
		options.ChangeStream().SetResumeAfter(s.resumeToken).SetBatchSize(workload.FeedBatch))
	if err != nil {
		return err
	}
	defer stream.Close(ctx)
	var batch []bson.Raw // points into the driver's buffer, which is valid until the next batch is fetched
	for received := uint64(0); received < count; received++ {
		if !stream.Next(ctx) {
			return errors.Join(errors.New("the change stream ended after "+strconv.FormatUint(received, 10)+" orders"), stream.Err())
		}
		order, ok := stream.Current.Lookup("fullDocument").DocumentOK()
		if !ok {
			return fmt.Errorf("change event has no document: %s", stream.Current)
		}
		if !decode {
			each(order.Lookup("No").StringValue())
			continue
		}
		if batch = append(batch, order); stream.RemainingBatchLength() == 0 {
			if err := decodeOrders(batch, each); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return nil
}

// decodeOrders decodes a batch in parallel on all CPUs, as Rookery's client does. It then invokes
// the callback with the No field of every order, in sequence.
func decodeOrders(batch []bson.Raw, each func(no string)) error {
	orders, parts := make([]workload.Order, len(batch)), runtime.GOMAXPROCS(0)
	errs := make([]error, parts)
	var wg sync.WaitGroup
	for part := range parts {
		wg.Go(func() {
			for i := len(batch) * part / parts; i < len(batch)*(part+1)/parts && errs[part] == nil; i++ {
				errs[part] = bson.Unmarshal(batch[i], &orders[i])
			}
		})
	}
	wg.Wait()
	for i := range orders {
		each(orders[i].No)
	}
	return errors.Join(errs...)
}
