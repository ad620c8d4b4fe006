package simulation_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/test/histories"
)

// A register is a named integer that clients read and conditionally replace. The history of those
// operations must be linearizable. There are two groups of registers, named by these constants:
// compare-exchange values, and documents that only cluster-wide transactions write. A register that
// does not exist has the value 0.
const (
	valueRegisters    = "compare-exchange values"
	documentRegisters = "documents of cluster-wide transactions"
)

var registerKeys = []string{"register/0", "register/1", "register/2"}

// nextTimestamp returns a strictly increasing timestamp. Virtual time does not advance while nodes
// compute, so using it directly would make sequential operations look concurrent.
func (sim *simulation) nextTimestamp() time.Duration {
	sim.model.mu.Lock()
	defer sim.model.mu.Unlock()
	sim.model.lastStamp = max(sim.model.lastStamp+1, time.Since(sim.startedAt))
	return sim.model.lastStamp
}

// beginOp returns an operation that begins now. group is valueRegisters or documentRegisters.
func (c *client) beginOp(group string) histories.Op {
	return histories.Op{
		Client: fmt.Sprint("client ", c.number), Group: group, Begin: c.sim.nextTimestamp(), Reads: map[string]int{}, Writes: map[string]int{}, Final: c.isFinal,
	}
}

// record ends op now, with the given outcome, and appends it to the model's history.
func (c *client) record(op histories.Op, outcome histories.Outcome) {
	op.Node, op.End, op.Outcome = c.proc.node.address, c.sim.nextTimestamp(), outcome
	c.sim.model.mu.Lock()
	defer c.sim.model.mu.Unlock()
	c.sim.model.history = append(c.sim.model.history, op)
}

// switchNode moves the client to a random node, if that node is running.
func (c *client) switchNode() {
	if proc := c.sim.nodes[c.rand.IntN(len(c.sim.nodes))].current(); proc != nil && proc.Server != nil && !proc.dead.Load() {
		c.proc, c.db = proc, nil
	}
}

// writeAndRecord sends the write op by calling send, and records its outcome. send returns false if
// the cluster has rejected the write because a register has changed since it was read. If the write
// succeeds, writeAndRecord then calls read on a random node.
//
// Most writes have a request ID. They are retried on a random node if they fail, and sometimes also
// if they succeed, as if the response had been lost.
func (c *client) writeAndRecord(op histories.Op, send func(ctx context.Context, requestID string) (written bool, err error), read func(*client) error) error {
	requestID := ""
	if c.rand.IntN(4) > 0 {
		requestID = fmt.Sprint("register ", c.number)
	}
	firstCtx, cancel := context.WithTimeout(c.ctx, 5*time.Second)
	defer cancel()
	written, err := send(firstCtx, requestID)
	if err = c.errOrDied(err); requestID != "" && (err != nil || c.rand.IntN(4) == 0) {
		c.switchNode()
		written, err = send(c.ctx, requestID)
		err = c.errOrDied(err)
	}
	switch {
	case err != nil:
		c.record(op, histories.Unknown)
	case !written:
		c.record(op, histories.Conflict)
	default:
		c.record(op, histories.OK)
		c.switchNode()
		_ = read(c) // the write has succeeded, whatever the read returns
	}
	return err
}

// parseRegister returns the integer in the property Object of a compare-exchange value or a
// document.
func parseRegister(value []byte) int {
	var v struct{ Object int }
	_ = json.Unmarshal(value, &v) // a missing value yields 0, which no client stores
	return v.Object
}

func readValueRegisters(c *client) error {
	op := c.beginOp(valueRegisters)
	err := c.errOrDied(c.proc.ClusterTx().ReadValues(c.ctx, dbName, func(v *values.View) error {
		for _, key := range registerKeys {
			found, _, err := v.Get(key)
			if err != nil {
				return err
			}
			op.Reads[key] = parseRegister(found.Value)
		}
		return nil
	}))
	if err == nil {
		c.record(op, histories.OK)
	}
	return err
}

// writeValueRegister reads a compare-exchange value on the client's node, and replaces it, unless
// another client changes it first. The write is conditional on loadedIndex, the Raft index of the
// value's last change. The new value is the action's number plus one, so that it is unique and not 0.
func writeValueRegister(c *client) error {
	op, key := c.beginOp(valueRegisters), registerKeys[c.rand.IntN(len(registerKeys))]
	var loadedIndex uint64
	err := c.errOrDied(c.proc.Cluster().ViewValues(dbName, func(v *values.View) error {
		found, _, err := v.Get(key)
		loadedIndex, op.Reads[key], op.Writes[key] = found.Index, parseRegister(found.Value), c.number+1
		return err
	}))
	if err != nil {
		return err
	}
	cmd, err := values.NewPutCompareExchange(dbName, key, loadedIndex, fmt.Append(nil, op.Writes[key]), nil)
	if err != nil {
		return err
	}
	return c.writeAndRecord(op, func(ctx context.Context, requestID string) (bool, error) {
		result, err := c.proc.ProposeValues(ctx, requestID, cmd)
		return err == nil && result.Exchange.Successful, err
	}, readValueRegisters)
}

func readDocumentRegisters(c *client) error {
	_, _, err := c.loadDocumentRegisters()
	return err
}

// loadDocumentRegisters loads all document registers as a cluster-wide session does, and records
// the read. It returns their values and change vectors, by ID.
func (c *client) loadDocumentRegisters() (numbers map[string]int, vectors map[string]string, err error) {
	op, vectors := c.beginOp(documentRegisters), map[string]string{}
	err = c.errOrDied(c.proc.ClusterTx().View(c.ctx, dbName, registerKeys, new(database.SnapshotHold), func(v clustertx.Snapshot) error {
		for _, id := range registerKeys {
			doc, ok, err := v.DB.Store().Get(v.Tx, id)
			if err != nil {
				return err
			}
			if op.Reads[id] = 0; ok {
				op.Reads[id], vectors[id] = parseRegister(doc.Data.Text()), v.Guards.Vector(id, doc.ChangeVector)
			}
		}
		return nil
	}))
	if err == nil {
		c.record(op, histories.OK)
	}
	return op.Reads, vectors, err
}

// swapDocumentRegisters loads the document registers on one node, and replaces or deletes one or
// two of them on a random node, provided that they have not changed. The history records a deletion
// as a write of 0.
func swapDocumentRegisters(c *client) error {
	numbers, vectors, err := c.loadDocumentRegisters()
	if err != nil {
		return err
	}
	// gives other clients time to interfere
	sleep(time.Duration(c.rand.IntN(2)*c.rand.IntN(3000)) * time.Millisecond)
	c.switchNode()
	op := c.beginOp(documentRegisters)
	for _, i := range c.rand.Perm(len(registerKeys))[:1+c.rand.IntN(2)] {
		id := registerKeys[i]
		op.Reads[id], op.Writes[id] = numbers[id], 1+c.number*len(registerKeys)+i
		if numbers[id] != 0 && c.rand.IntN(4) == 0 {
			op.Writes[id] = 0
		}
	}
	return c.writeAndRecord(op, func(ctx context.Context, requestID string) (bool, error) {
		cmd := values.Transaction{Name: dbName}
		var loadedVectors []string
		for _, id := range sortedKeys(op.Writes) {
			write := values.DocumentWrite{ID: id}
			if op.Writes[id] != 0 {
				write.Document = fmt.Appendf(nil, `{"Object":%d,"@metadata":{"@collection":"Decided"}}`, op.Writes[id])
			}
			cmd.Documents, loadedVectors = append(cmd.Documents, write), append(loadedVectors, vectors[id])
		}
		_, _, err := c.proc.ClusterTx().Transact(ctx, requestID, cmd, loadedVectors)
		if errors.As(err, new(*values.TransactionConflictError)) || errors.As(err, new(*clustertx.StaleDocumentError)) {
			return false, nil
		}
		return true, err
	}, readDocumentRegisters)
}

// checkRegisters reads all registers one last time, and checks their history.
func (sim *simulation) checkRegisters(ctx context.Context, proc *process) {
	finalReader := &client{sim: sim, proc: proc, ctx: ctx, number: -1, isFinal: true}
	if err := errors.Join(readValueRegisters(finalReader), readDocumentRegisters(finalReader)); err != nil {
		sim.t.Errorf("the final read of the registers: %v", err)
	}
	sim.checkHistory()
}

// checkHistory checks that the operations on all registers are linearizable.
func (sim *simulation) checkHistory() {
	for _, anomaly := range histories.CheckRegisters(sim.model.history) {
		if strings.HasPrefix(anomaly.Group, strictPrefix) && !sim.model.hasRead(anomaly.Group) {
			continue // The period was too short.
		}
		sim.t.Error(anomaly)
		sim.tracef("%v", anomaly) // also in the trace, because a failure may show only the end of the output
	}
}
