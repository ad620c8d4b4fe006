package simulation_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// consumer runs the workers of one subscription, and records what they receive. A version of a
// document is confirmed once a worker has acknowledged its batch, and the server has responded that
// the acknowledgment is saved. A confirmed version must not be delivered again.
type consumer struct {
	sim           *simulation
	name          string
	options       subscription.WorkerOptions
	retryInterval time.Duration // between two connection attempts
	// singleFailure is set if only one node fails at a time, so that every confirmation is durable.
	// Otherwise a confirmation is durable only for a version that all replicas had.
	singleFailure bool
	stop          func()

	mu         sync.Mutex                // guards the fields below
	documents  map[string]*deliveryState // by ID
	lastSender *process                  // the process that sent the last batch
	arrived    chan struct{}             // closed when the next batch arrives
	// deliveries counts all versions that were received, including repeats.
	deliveries int
	repeats    int  // redeliveries of unconfirmed versions
	mayRepeat  bool // a node was rolled back, so confirmed versions may be delivered again
}

// deliveryState records what a consumer has received of one document.
type deliveryState struct {
	received map[string]bool // by change vector
	// confirmed holds the confirmed versions by their JSON, not by their change vector. A replica
	// may rewrite a version with other flags but the same change vector, and may then deliver it
	// again.
	confirmed       map[string]bool
	newestConfirmed changevector.Vector // change vector of the newest confirmed version
	lastReceived    changevector.Vector // change vector of the last version received
	deleteReceived  bool                // a delete was received
	lastSender      *process            // the process that sent the last version
}

// mayBeRewrite reports whether sender may have rewritten v since it last delivered it. Replication
// can remove a counter or time series and add it again, which rewrites the document twice and
// leaves its JSON unchanged. The exception is limited to the documents of those two workloads.
func (d *deliveryState) mayBeRewrite(sender *process, v deliveredVersion) bool {
	hasChangingLists := strings.HasPrefix(v.id, "series/") || strings.HasPrefix(v.id, "counts/")
	return hasChangingLists && sender == d.lastSender && changevector.Compare(v.vector, d.lastReceived) == changevector.Equal
}

// deliveredVersion is one delivered version of a document. item is its JSON as it was delivered.
type deliveredVersion struct {
	id, item string
	vector   changevector.Vector
	deleted  bool
}

// consume starts workers that stay connected to whichever node owns a subscription, until the
// consumer's stop function is called. See consumer for retryInterval and singleFailure.
func (sim *simulation) consume(name string, workerCount int, retryInterval time.Duration, singleFailure bool) *consumer {
	ctx, cancel := context.WithCancel(sim.t.Context())
	c := &consumer{sim: sim, name: name, retryInterval: retryInterval, singleFailure: singleFailure, documents: map[string]*deliveryState{}, arrived: make(chan struct{})}
	c.options = subscription.WorkerOptions{Strategy: subscription.WaitForFree, MaxDocs: []int{2, 8, 100}[sim.rand.IntN(3)]}
	if workerCount > 1 {
		c.options.Strategy = subscription.Concurrent
	}
	var running sync.WaitGroup
	c.stop = func() { cancel(); running.Wait() }
	for i := range workerCount {
		r := rand.New(rand.NewPCG(sim.seed, uint64(i)<<8|7))
		running.Go(func() { c.follow(ctx, r) })
	}
	return c
}

// follow tries the nodes in turn, and follows redirects to the owner.
func (c *consumer) follow(ctx context.Context, r *rand.Rand) {
	for i := 0; ctx.Err() == nil; i++ {
		proc := c.sim.nodes[i%len(c.sim.nodes)].current()
		if notOwner, ok := errors.AsType[*subscription.NotOwnerError](c.consumeFrom(ctx, proc, r)); ok && notOwner.Tag != "" {
			for _, n := range c.sim.nodes {
				if tagsByAddress(proc)[n.address] == notOwner.Tag {
					_ = c.consumeFrom(ctx, n.current(), r) // the error is in the trace
				}
			}
		}
		sleep(c.retryInterval)
	}
}

// consumeFrom receives and acknowledges batches from a node until an error occurs.
func (c *consumer) consumeFrom(ctx context.Context, proc *process, r *rand.Rand) error {
	if proc == nil || proc.Server == nil || proc.dead.Load() {
		return errSkipped
	}
	connectCtx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	hub, err := proc.Subscriptions().Hub(connectCtx, dbName)
	if err != nil {
		return err
	}
	worker, err := hub.Connect(connectCtx, c.name, c.options)
	if err != nil {
		return err
	}
	defer worker.Close()
	for err == nil {
		var batch *subscription.Batch
		if batch, err = worker.Next(ctx); proc.errOrDied(err) != nil {
			break
		}
		versions := c.receive(proc, batch)
		sleep(time.Duration(r.IntN(20)) * time.Millisecond)
		if err = proc.errOrDied(worker.Ack(ctx, batch.ID, nil)); err == nil {
			c.confirm(versions)
		}
	}
	c.sim.tracef("a worker of %s leaves %s: %v", c.name, proc.node.address, proc.errOrDied(err))
	return proc.errOrDied(err)
}

// receive checks that a batch neither repeats a confirmed version nor contains a version older than
// a confirmed one. It records the versions in the batch as received, and returns them.
func (c *consumer) receive(proc *process, batch *subscription.Batch) (versions []deliveredVersion) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var traceItems []string
	for _, item := range batch.Items {
		if strings.HasPrefix(item.ID, "Totals/") {
			// each replica's totalsIndex writes its own output documents, so a new owner delivers
			// them again
			continue
		}
		vector, err := changevector.Parse(item.ChangeVector)
		if err != nil {
			c.sim.t.Error(err)
		}
		v := deliveredVersion{id: item.ID, item: string(item.Data), vector: vector, deleted: bytes.Contains(item.Data, []byte(`"@deleted":true`))}
		d := c.documents[v.id]
		if d == nil {
			d = &deliveryState{received: map[string]bool{}, confirmed: map[string]bool{}}
			c.documents[v.id] = d
		}
		switch {
		case c.mayRepeat:
		case d.confirmed[v.item] && !d.mayBeRewrite(proc, v):
			c.sim.t.Errorf("%s: %s %s was confirmed, but was delivered again by %s", c.name, v.id, vector, proc.node.address)
		case changevector.Compare(vector, d.newestConfirmed) == changevector.Before:
			c.sim.t.Errorf("%s: %s %s was delivered by %s after the newer %s was confirmed", c.name, v.id, vector, proc.node.address, d.newestConfirmed)
		case d.received[item.ChangeVector]:
			c.repeats++
		}
		d.received[item.ChangeVector], d.lastReceived, d.deleteReceived = true, vector, d.deleteReceived || v.deleted
		d.lastSender = proc
		versions, traceItems = append(versions, v), append(traceItems, fmt.Sprint(v.id, " ", vector))
	}
	c.sim.tracef("%s gets from %s: %s", c.name, proc.node.address, strings.Join(traceItems, "; "))
	c.deliveries, c.lastSender = c.deliveries+len(versions), proc
	close(c.arrived)
	c.arrived = make(chan struct{})
	return versions
}

// allowRepeats disables the checks for repeated deliveries. The workers must still miss nothing.
func (c *consumer) allowRepeats() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mayRepeat = true
}

// confirm records the versions of an acknowledged batch as confirmed, if their confirmation is
// durable. See consumer.singleFailure.
func (c *consumer) confirm(versions []deliveredVersion) {
	var common changevector.Vector
	if !c.singleFailure {
		common = c.sim.commonVector()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, v := range versions {
		d := c.documents[v.id]
		if c.singleFailure || changevector.ContainsLocalWrites(common, v.vector) {
			d.confirmed[v.item], d.newestConfirmed = true, v.vector
		}
	}
}

// commonVector returns the change vector of the writes that all replicas have, or nil while a node
// is down.
func (sim *simulation) commonVector() (common changevector.Vector) {
	ctx, cancel := context.WithTimeout(sim.t.Context(), time.Millisecond)
	defer cancel()
	isFirst := true
	for _, n := range sim.nodes {
		proc := n.current()
		if proc == nil || proc.Server == nil || proc.dead.Load() {
			return nil
		}
		db := proc.db(ctx)
		if db == nil {
			if d, ok := proc.Cluster().State().Database(dbName); ok && d.Topology.Has(proc.NodeTag()) {
				return nil
			}
			continue
		}
		if err := db.View(func(tx *storage.ReadTx) error {
			known, err := db.Store().KnownVector(tx)
			if !isFirst {
				known = changevector.Intersect(common, known)
			}
			common, isFirst = known, false
			return err
		}); err != nil {
			return nil
		}
	}
	return common
}

// describeMissed describes a document of proc's replica whose final state the consumer has not
// received, or returns "". An empty collection means all collections.
func (c *consumer) describeMissed(proc *process, collection string) (problem string) {
	db := proc.db(c.sim.t.Context())
	if db == nil {
		return proc.node.address + " has not opened the database"
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := db.View(func(tx *storage.ReadTx) error {
		for doc, err := range db.Store().Since(tx, 0, 0) {
			if err != nil {
				return err
			}
			if collection != "" && doc.Collection != collection {
				continue
			}
			if doc.Collection == docpolicy.HiLoCollection || doc.Flags&docstore.FromIndex != 0 {
				continue // HiLo documents are not delivered, and index outputs differ between replicas
			}
			vector, err := changevector.Parse(doc.ChangeVector)
			if d := c.documents[doc.ID]; err != nil || d == nil || !d.received[doc.ChangeVector] {
				return errors.Join(err, fmt.Errorf("%s %s was missed", doc.ID, doc.ChangeVector))
			} else if changevector.Compare(d.lastReceived, vector) == changevector.Before {
				return fmt.Errorf("the last version of %s that the consumer received is %s, want %s", doc.ID, d.lastReceived, vector)
			}
		}
		for _, id := range sortedKeys(c.documents) {
			if exists, err := db.Store().Exists(tx, docstore.FoldCase(id)); err != nil || !exists && !c.documents[id].deleteReceived && !mayVanish(id) {
				return errors.Join(err, fmt.Errorf("the delete of %s was missed", id))
			}
		}
		return nil
	}); err != nil {
		return err.Error()
	}
	return ""
}
