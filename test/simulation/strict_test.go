package simulation_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	kind "github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/test/histories"
)

// A strictPeriod is the time from a switch to strict consistency until the switch back. Its clients
// use documents of their own, because writes outside the period need not be linearizable:
//
//   - registers, which transactions replace with optimistic concurrency or in cluster-wide sessions;
//   - the mixed register, which ordinary writes and cluster-wide transactions overwrite;
//   - orders. A transaction creates an order, and increments a counter of the document "total". The
//     counter must therefore always equal the number of orders.
//
// model.mu guards the fields.
type strictPeriod struct {
	index uint64 // the Raft index of the switch, which is the database's StrictSince
	// hasServed is set once a node has served a strict request. From then on, all nodes must be strict.
	hasServed bool
	hasEnded  bool // a node has applied the switch back

	certainOrders []string // the IDs of the orders that were acknowledged or read
	refusedOrders []string // the IDs of the orders that were refused with fault.Unavailable
}

// id returns the ID of one of the period's documents.
func (p *strictPeriod) id(name string) string { return fmt.Sprint(strictPrefix, p.index, "/", name) }

const (
	strictPrefix  = "strict/"
	mixedRegister = "mixed"
	orderPrefix   = "order/"
	totalDocument = "total"
)

const (
	staleRead       invariant = "stale read"
	refusedWrite    invariant = "refused write took effect"
	strictConflict  invariant = "conflict in a strict database"
	miscountedOrder invariant = "partial or repeated transaction"
)

// strictActions lists the actions of the clients of a strictPeriod.
var strictActions = []action{
	{name: "strict read", run: readStrict},
	{name: "strict swap", run: swapStrict},
	{name: "strict order", run: placeOrder},
	{name: "strict overwrite", run: overwriteMixed},
	{name: "unique write", run: takeSeat},
}

// trackMode starts or ends a strictPeriod when the first node applies a change of the mode.
func (sim *simulation) trackMode(applied cluster.AppliedCommand) {
	switch cmd := applied.Command.(type) {
	case state.CreateDatabase:
		if cmd.Name != dbName {
			return
		}
	case state.PutSettings:
		if cmd.Name != dbName {
			return
		}
	default:
		return
	}
	m := &sim.model
	m.mu.Lock()
	defer m.mu.Unlock()
	if applied.Err != nil || applied.Index <= m.modeIndex {
		return
	}
	m.modeIndex = applied.Index
	switch strict := state.SelectsStrictMode(applied.Command); {
	case strict && m.period == nil:
		m.period = &strictPeriod{index: applied.Index}
		sim.tracef("the database is strict from entry %d", applied.Index)
	case !strict && m.period != nil:
		m.period.hasEnded = true
		m.period = nil
		sim.tracef("the database is available from entry %d", applied.Index)
	}
}

// strictPeriod returns the current period, or nil if the database is not strict.
func (sim *simulation) strictPeriod() *strictPeriod {
	sim.model.mu.Lock()
	defer sim.model.mu.Unlock()
	return sim.model.period
}

// enterPeriod opens the database on the client's node, and returns the period whose guarantees hold
// for a request to that node. It returns nil if there is none, or if the node has no replica.
func (c *client) enterPeriod() *strictPeriod {
	c.db = c.proc.db(c.ctx)
	d, ok := c.proc.Cluster().State().Database(dbName)
	m := &c.sim.model
	m.mu.Lock()
	defer m.mu.Unlock()
	if c.db == nil || m.period == nil || !m.period.hasServed && (!ok || d.StrictSince != m.period.index) {
		return nil
	}
	return m.period
}

var errPeriodEnded = errors.New("the database was switched to Available during the request")

// finishRequest returns the result of a request that has ended with err. If the period has ended
// meanwhile, it returns errPeriodEnded, because the request may have run without its guarantees.
func (c *client) finishRequest(p *strictPeriod, err error) error {
	c.sim.model.mu.Lock()
	defer c.sim.model.mu.Unlock()
	if p.hasEnded {
		return errPeriodEnded
	}
	err = c.errOrDied(err)
	p.hasServed = p.hasServed || err == nil
	return err
}

// isRefusal reports whether err is a 503, after which the request must have had no effect.
func isRefusal(err error) bool { return err != nil && kind.Of(err) == kind.Unavailable }

// strictSnapshot is the result of one read of all documents of a period.
type strictSnapshot struct {
	numbers map[string]int    // the values of the registers, by ID
	vectors map[string]string // their change vectors
	orders  []string
	total   int64
}

func (s *strictSnapshot) read(r snapshotReader, p *strictPeriod) error {
	s.numbers, s.vectors = map[string]int{}, map[string]string{}
	for doc, err := range r.store.ByID(r.tx, p.id("")) {
		switch {
		case err != nil:
			return err
		case !strings.HasPrefix(doc.ID, p.id("")):
		case doc.Flags&(docstore.Conflicted|docstore.Resolved) != 0:
			return kind.Errorf(kind.Conflict, "%s has the flags %v", doc.ID, doc.Flags)
		case strings.HasPrefix(doc.ID, p.id(orderPrefix)):
			s.orders = append(s.orders, doc.ID)
		default:
			s.numbers[doc.ID], s.vectors[doc.ID] = parseRegister(doc.Data.Text()), doc.ChangeVector
		}
	}
	total, _, err := r.store.Counter(r.tx, p.id(totalDocument), "orders")
	s.total = total.Total
	return err
}

// loadStrict reads the documents of a period as the API does, checks them, and records the read.
// The read must also see the items of all other actions, including those from before the switch.
func (c *client) loadStrict(p *strictPeriod) (s strictSnapshot, err error) {
	m := &c.sim.model
	registers, mixed := c.beginOp(p.id("registers")), c.beginOp(p.id(mixedRegister))
	m.mu.Lock()
	wantOrders := slices.Clone(p.certainOrders)
	m.mu.Unlock()
	wantItems := m.copyItems()

	var staleItem string
	if err = c.proc.SyncStrict(c.ctx, dbName); err == nil {
		err = c.db.View(func(tx *storage.ReadTx) error {
			r := snapshotReader{c.db.Store(), tx}
			staleItem = m.describeStaleItem(r, wantItems)
			return s.read(r, p)
		})
	}
	if err = c.finishRequest(p, err); err != nil {
		if kind.Of(err) == kind.Conflict {
			c.sim.reportViolation(strictConflict, "on %s: %v", c.proc.node.address, err)
		}
		return s, err
	}
	if staleItem != "" {
		c.sim.reportViolation(staleRead, "on %s: %s", c.proc.node.address, staleItem)
	}
	c.checkOrders(p, s, wantOrders)
	for _, key := range registerKeys {
		registers.Reads[p.id(key)] = s.numbers[p.id(key)]
	}
	mixed.Reads[p.id(mixedRegister)] = s.numbers[p.id(mixedRegister)]
	registers.Final, mixed.Final = true, true // The period may end at any time, so any read may be its last.
	c.record(registers, histories.OK)
	c.record(mixed, histories.OK)
	return s, nil
}

// checkOrders checks the orders that a read has returned. want lists the orders that were certain when
// the read began.
func (c *client) checkOrders(p *strictPeriod, s strictSnapshot, want []string) {
	c.sim.model.mu.Lock()
	defer c.sim.model.mu.Unlock()
	address := c.proc.node.address
	if s.total != int64(len(s.orders)) {
		c.sim.reportViolation(miscountedOrder, "%s has counted %d orders, and has %q", address, s.total, s.orders)
	}
	for _, id := range want {
		if !slices.Contains(s.orders, id) {
			c.sim.reportViolation(staleRead, "%s lacks %s", address, id)
		}
	}
	for _, id := range s.orders {
		if slices.Contains(p.refusedOrders, id) {
			c.sim.reportViolation(refusedWrite, "%s has %s", address, id)
		}
		if !slices.Contains(p.certainOrders, id) {
			p.certainOrders = append(p.certainOrders, id)
		}
	}
}

// hasRead reports whether the history has a final read of a group.
func (m *model) hasRead(group string) bool {
	return slices.ContainsFunc(m.history, func(op histories.Op) bool { return op.Group == group && op.Final })
}

// forgetWrites stops strict reads from expecting the writes that were acknowledged so far.
func (m *model) forgetWrites() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.items)
	m.order = nil
	if m.period != nil {
		m.period.certainOrders = nil
	}
}

// copyItems returns the present state of model.items.
func (m *model) copyItems() map[string]trackedItem {
	m.mu.Lock()
	defer m.mu.Unlock()
	items := map[string]trackedItem{}
	for key, item := range m.items {
		items[key] = *item
	}
	return items
}

// describeStaleItem describes a write or deletion that was acknowledged according to before, and
// that r does not show. It returns "" if there is none.
func (m *model) describeStaleItem(r snapshotReader, before map[string]trackedItem) string {
	now := m.copyItems()
	for _, key := range sortedKeys(before) {
		switch _, ok, err := r.find(key); {
		case err != nil:
			return fmt.Sprintf("%s: %v", key, err)
		case ok && before[key].deleted:
			return key + " was deleted, and still exists"
		case !ok && before[key].acked && !now[key].deleting:
			return key + " was acknowledged, and is missing"
		}
	}
	return ""
}

func readStrict(c *client) error {
	p := c.enterPeriod()
	if p == nil {
		return errSkipped
	}
	_, err := c.loadStrict(p)
	return err
}

// recordStrictWrite records the write op by its result. If it has succeeded, the client then reads
// on a random node.
func (c *client) recordStrictWrite(op histories.Op, err error) error {
	switch {
	case err == nil:
		c.record(op, histories.OK)
		c.switchNode()
		_ = readStrict(c) // The write has succeeded, whatever the read returns.
	case errors.As(err, new(*docstore.ConflictError)):
		c.record(op, histories.Conflict)
	case isRefusal(err):
		// The write is left out of the history, so a read of its value is not linearizable.
	default:
		c.record(op, histories.Unknown)
	}
	return err
}

// swapStrict loads the registers on one node, and replaces two of them in one transaction on a
// random node, provided that they have not changed.
func swapStrict(c *client) error {
	p := c.enterPeriod()
	if p == nil {
		return errSkipped
	}
	loaded, err := c.loadStrict(p)
	if err != nil {
		return err
	}
	if c.rand.IntN(2) == 0 {
		c.switchNode()
	}
	if c.enterPeriod() != p {
		return errSkipped
	}
	op, batch := c.beginOp(p.id("registers")), &database.Batch{}
	for _, i := range c.rand.Perm(len(registerKeys))[:2] {
		id := p.id(registerKeys[i])
		expected := docstore.At(loaded.vectors[id])
		op.Reads[id] = loaded.numbers[id]
		if op.Reads[id] != 0 && c.rand.IntN(6) == 0 {
			op.Writes[id] = 0
			batch.Commands = append(batch.Commands, &database.Delete{ID: id, Expected: expected})
			continue
		}
		op.Writes[id] = 1 + c.number*len(registerKeys) + i
		put := docstore.Put{ID: id, Expected: expected, Data: c.parseDoc(strictDocument, op.Writes[id])}
		batch.Commands = append(batch.Commands, &database.Put{In: put})
	}
	if c.rand.IntN(2) == 0 {
		return c.swapClusterWide(p, op, loaded.vectors)
	}
	return c.recordStrictWrite(op, c.finishRequest(p, c.db.Do(c.ctx, batch)))
}

const changedOutcome invariant = "retry with another outcome"

// swapClusterWide makes the writes of op in a cluster-wide transaction that also creates a
// compare-exchange value. Half of the requests are sent again to a random node.
func (c *client) swapClusterWide(p *strictPeriod, op histories.Op, vectors map[string]string) error {
	c.traceDetail = " cluster-wide"
	requestID := p.id(fmt.Sprint("swap/", c.number))
	cmd := values.Transaction{Name: dbName, Exchanges: []values.ExchangeWrite{{Key: requestID, Value: []byte(`{"Object":1}`)}}}
	var loadedVectors []string
	for _, id := range sortedKeys(op.Writes) {
		write := values.DocumentWrite{ID: id}
		if op.Writes[id] != 0 {
			write.Document = fmt.Appendf(nil, strictDocument, op.Writes[id])
		}
		cmd.Documents = append(cmd.Documents, write)
		loadedVectors = append(loadedVectors, vectors[id])
	}
	var errs []error
	for range 1 + c.rand.IntN(2) {
		_, _, err := c.proc.ClusterTx().Transact(c.ctx, requestID, cmd, loadedVectors)
		errs = append(errs, c.finishRequest(p, err))
		if c.switchNode(); c.enterPeriod() != p {
			break
		}
	}
	isCommitted := slices.Contains(errs, nil)
	isConflict := slices.ContainsFunc(errs, func(err error) bool { return err != nil && kind.Of(err) == kind.Conflict })
	switch {
	case isCommitted && isConflict:
		c.sim.reportViolation(changedOutcome, "%s: %v", requestID, errs)
	case isCommitted:
		return c.recordStrictWrite(op, nil)
	case isConflict:
		c.record(op, histories.Conflict)
	default:
		c.record(op, histories.Unknown)
	}
	return errors.Join(errs...)
}

// strictDocument is the format of a period's documents. Its argument is the value of a register.
const strictDocument = `{"Object":%d,"@metadata":{"@collection":"Strict"}}`

// overwriteMixed overwrites the mixed register with an ordinary write or a cluster-wide transaction.
func overwriteMixed(c *client) error {
	p := c.enterPeriod()
	if p == nil {
		return errSkipped
	}
	id := p.id(mixedRegister)
	op := c.beginOp(id)
	op.Writes[id] = c.number + 1
	if c.rand.IntN(2) == 0 {
		put := &database.Put{In: docstore.Put{ID: id, Data: c.parseDoc(strictDocument, op.Writes[id])}}
		return c.recordStrictWrite(op, c.finishRequest(p, c.db.Do(c.ctx, put)))
	}
	c.traceDetail = " cluster-wide"
	write := values.DocumentWrite{ID: id, Document: fmt.Appendf(nil, strictDocument, op.Writes[id])}
	cmd := values.Transaction{Name: dbName, Unguarded: true, Documents: []values.DocumentWrite{write}}
	_, _, err := c.proc.ClusterTx().Transact(c.ctx, "", cmd, []string{""})
	if err = c.finishRequest(p, err); err != nil {
		c.record(op, histories.Unknown) // A cluster-wide transaction may take effect even after a 503.
		return err
	}
	return c.recordStrictWrite(op, nil)
}

// placeOrder creates an order with an attachment, and counts it. Half of the orders have a request
// ID, and are sent again to a random node, whatever the first result was.
func placeOrder(c *client) error {
	p := c.enterPeriod()
	if p == nil {
		return errSkipped
	}
	id, hasRequestID := p.id(fmt.Sprint(orderPrefix, c.number)), c.rand.IntN(2) == 0
	errs := []error{c.sendOrder(p, id, hasRequestID)}
	if hasRequestID {
		if c.switchNode(); c.enterPeriod() == p {
			errs = append(errs, c.sendOrder(p, id, hasRequestID))
		}
	}
	c.sim.model.mu.Lock()
	defer c.sim.model.mu.Unlock()
	switch {
	case slices.Contains(errs, nil):
		p.certainOrders = append(p.certainOrders, id)
	case !slices.ContainsFunc(errs, func(err error) bool { return !isRefusal(err) }):
		p.refusedOrders = append(p.refusedOrders, id)
	}
	return errors.Join(errs...)
}

func (c *client) sendOrder(p *strictPeriod, id string, hasRequestID bool) error {
	uploads := c.db.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(c.ctx, strings.NewReader(attachmentContent(c.number%3)))
	if err != nil {
		return err
	}
	total := p.id(totalDocument)
	batch := &database.Batch{Commands: []database.Command{
		&database.Put{In: docstore.Put{ID: id, Data: c.parseDoc(strictDocument, c.number)}},
		&database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: "invoice", Content: content}},
		&database.Put{In: docstore.Put{ID: total, Data: c.parseDoc(strictDocument, c.number)}},
		&database.ChangeCounters{ID: total, Ops: []counter.Op{{Kind: counter.Increment, Name: "orders", Value: 1}}},
	}}
	if hasRequestID {
		batch.Idempotency = &database.Idempotency{
			ID:            receipt.ID{Writer: fmt.Sprint(c.number), Number: 1},
			BuildResponse: func() ([]byte, error) { return []byte("{}"), nil },
		}
	}
	return c.finishRequest(p, c.db.Do(c.ctx, batch))
}

// checkStrictService checks that each of the nodes serves strict writes and reads, if the database
// is strict.
func (sim *simulation) checkStrictService(nodes ...*node) {
	if sim.strictPeriod() == nil {
		return
	}
	for _, n := range nodes {
		sim.waitUntil(n.address+" serves strict requests", convergeTimeout, func() string {
			err := errSkipped
			number := sim.nextExtraNumber()
			sim.withClient(n, number, rand.New(rand.NewPCG(sim.seed, uint64(number))), func(c *client) {
				if p := c.enterPeriod(); p != nil {
					err = c.sendOrder(p, p.id(fmt.Sprint(orderPrefix, number)), false)
				}
				if err == nil {
					err = readStrict(c)
				}
			})
			if err != nil {
				return err.Error()
			}
			return ""
		})
	}
}
