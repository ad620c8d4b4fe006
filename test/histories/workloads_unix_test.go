//go:build unix

package histories_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/rookerydb/rookery/test/histories"
	"github.com/rookerydb/rookery/test/nodes"
)

// workload defines what several concurrent clients do, and how their history is checked.
type workload struct {
	name string
	// step is the action that each client repeats. workload.read reads all keys of a key group, for
	// the final check.
	step, read      action
	check           func([]histories.Op) []histories.Anomaly
	survivesLoss    bool          // acknowledged writes must survive the permanent loss of one node
	convergeTimeout time.Duration // how long final reads may be stale
}

// action performs one or two operations as the given client, and records them.
type action func(context.Context, *workloadClient) error

// replicationTimeout is how long the replicas may take to converge after ordinary writes.
const replicationTimeout = 30 * time.Second

// availableWorkloads are the workloads for a database in the default consistency mode.
var availableWorkloads = []workload{
	{name: "list-append", step: randomAction(readLists, appendToLists), read: readLists, check: histories.CheckLists, survivesLoss: true},
	{name: "register-documents", step: randomAction(readDocuments, compareAndSwapDocuments), read: readDocuments, check: histories.CheckRegisters, survivesLoss: true},
	{name: "register-compare-exchange", step: randomAction(readValues, compareAndSwapOneValue, compareAndSwapTwoValues), read: readValues, check: histories.CheckRegisters, survivesLoss: true},
	{name: "bank", step: randomAction(readDocuments, transfer), read: readDocuments, check: histories.CheckBank, survivesLoss: true},
	{name: "set", step: addToSet(""), read: readSet, check: histories.CheckSet, convergeTimeout: replicationTimeout},
	{name: "set-go-client", step: addWithClient, read: readSet, check: histories.CheckSet, convergeTimeout: replicationTimeout},
	{
		name: "set-majority", step: addToSet("?numberOfReplicasToWaitFor=majority"), read: readSet,
		check: histories.CheckSet, convergeTimeout: replicationTimeout, survivesLoss: true,
	},
}

// groupKeys are the keys of each group. There are few of them, so that clients contend.
var groupKeys = []string{"a", "b", "c", "d"}

func randomAction(actions ...action) action {
	return func(ctx context.Context, c *workloadClient) error {
		return actions[c.random.IntN(len(actions))](ctx, c)
	}
}

func readLists(ctx context.Context, c *workloadClient) error {
	op := c.beginOp()
	docs, err := c.load(ctx, groupKeys)
	if err != nil {
		return err
	}
	for i, key := range groupKeys {
		op.Lists[key] = docs[i].Values
	}
	c.record(op, histories.OK)
	return nil
}

// appendToLists appends a unique number to one or two lists in a cluster-wide transaction. Such a
// transaction detects concurrent changes only in the documents that it writes. appendToLists writes
// every list that it reads, which makes it serializable.
func appendToLists(ctx context.Context, c *workloadClient) error {
	op, picked := c.beginOp(), c.pickKeys(1+c.random.IntN(2))
	docs, err := c.load(ctx, picked)
	if err != nil {
		return err
	}
	var commands []nodes.Object
	for i, key := range picked {
		op.Lists[key], op.Writes[key] = docs[i].Values, c.uniqueNumber()
		commands = append(commands, docs[i].Replace(c.documentID(key), nodes.Object{"Values": append(slices.Clone(docs[i].Values), op.Writes[key])}))
	}
	return c.save(ctx, op, commands)
}

func readDocuments(ctx context.Context, c *workloadClient) error {
	_, err := c.loadNumbers(ctx, groupKeys)
	return err
}

// loadNumbers loads the documents with the given keys, and records a read of the number in each.
func (c *workloadClient) loadNumbers(ctx context.Context, keys []string) ([]nodes.Document, error) {
	op := c.beginOp()
	docs, err := c.load(ctx, keys)
	if err != nil {
		return nil, err
	}
	for i, key := range keys {
		op.Reads[key] = docs[i].Value
	}
	c.record(op, histories.OK)
	return docs, nil
}

// nextValue returns the value with which to overwrite a register: a new number, or sometimes 0,
// which deletes it.
func (c *workloadClient) nextValue(old int) int {
	if old != 0 && c.random.IntN(5) == 0 {
		return 0
	}
	return c.uniqueNumber()
}

// compareAndSwapDocuments reads one or two documents, and then overwrites or deletes them in a
// cluster-wide transaction, which fails if they have changed.
func compareAndSwapDocuments(ctx context.Context, c *workloadClient) error {
	picked := c.pickKeys(1 + c.random.IntN(2))
	docs, err := c.loadNumbers(ctx, picked)
	if err != nil {
		return err
	}
	op := c.beginOp()
	var commands []nodes.Object
	for i, key := range picked {
		op.Reads[key], op.Writes[key] = docs[i].Value, c.nextValue(docs[i].Value)
		var body nodes.Object
		if op.Writes[key] != 0 {
			body = nodes.Object{"Value": op.Writes[key]}
		}
		commands = append(commands, docs[i].Replace(c.documentID(key), body))
	}
	return c.save(ctx, op, commands)
}

// transfer moves a random amount between two accounts in a cluster-wide transaction.
func transfer(ctx context.Context, c *workloadClient) error {
	op, accounts, amount := c.beginOp(), c.pickKeys(2), 1+c.random.IntN(100)
	docs, err := c.load(ctx, accounts)
	if err != nil {
		return err
	}
	var commands []nodes.Object
	for i, change := range []int{-amount, amount} {
		key := accounts[i]
		op.Reads[key], op.Writes[key] = docs[i].Value, docs[i].Value+change
		commands = append(commands, docs[i].Replace(c.documentID(key), nodes.Object{"Value": op.Writes[key]}))
	}
	return c.save(ctx, op, commands)
}

// compareExchangeValue is a compare-exchange value, or the response to a change of one. Index is
// the Raft index of the value's last write.
type compareExchangeValue struct {
	Key        string
	Index      int64
	Value      struct{ Object int }
	Successful bool
}

func readValues(ctx context.Context, c *workloadClient) error {
	_, err := c.getAndRecordValues(ctx)
	return err
}

// getAndRecordValues reads the compare-exchange values of the group, and records this as a read. It
// returns them by key.
func (c *workloadClient) getAndRecordValues(ctx context.Context) (map[string]compareExchangeValue, error) {
	ctx, cancel := c.withRequestTimeout(ctx)
	defer cancel()
	op := c.beginOp()
	var found struct{ Results []compareExchangeValue }
	if err := c.Do(ctx, c.node, "GET cmpxchg?startsWith="+c.documentID(""), nil, &found); err != nil {
		return nil, err
	}
	values := map[string]compareExchangeValue{}
	for _, value := range found.Results {
		values[value.Key[len(c.documentID("")):]] = value
	}
	for _, key := range groupKeys {
		op.Reads[key] = values[key].Value.Object
	}
	c.record(op, histories.OK)
	return values, nil
}

// compareAndSwapOneValue reads the compare-exchange values, and then overwrites or deletes one of
// them unless it has changed.
func compareAndSwapOneValue(ctx context.Context, c *workloadClient) error {
	values, err := c.getAndRecordValues(ctx)
	if err != nil {
		return err
	}
	op, key := c.beginOp(), c.pickKeys(1)[0]
	old := values[key]
	op.Reads[key], op.Writes[key] = old.Value.Object, c.nextValue(old.Value.Object)
	method, body := "PUT", any(nodes.Object{"Object": op.Writes[key]})
	if op.Writes[key] == 0 {
		method, body = "DELETE", nil
	}
	return c.sendRaftRequest(ctx, op, func(ctx context.Context, requestID string) (int64, error) {
		var result compareExchangeValue
		err := c.Do(ctx, c.node, fmt.Sprintf("%s cmpxchg?key=%s&index=%d&raft-request-id=%s", method, c.documentID(key), old.Index, requestID), body, &result)
		if !result.Successful {
			return 0, err
		}
		return result.Index, err
	})
}

// compareAndSwapTwoValues reads the compare-exchange values, and then overwrites two of them in one
// transaction unless either has changed.
func compareAndSwapTwoValues(ctx context.Context, c *workloadClient) error {
	values, err := c.getAndRecordValues(ctx)
	if err != nil {
		return err
	}
	op := c.beginOp()
	var commands []nodes.Object
	for _, key := range c.pickKeys(2) {
		op.Reads[key], op.Writes[key] = values[key].Value.Object, c.uniqueNumber()
		commands = append(commands, nodes.Object{
			"Type": "CompareExchangePUT", "Id": c.documentID(key), "Index": values[key].Index, "Document": nodes.Object{"Object": op.Writes[key]},
		})
	}
	return c.save(ctx, op, commands)
}

// addToSet returns an action that stores each element as a separate document, using an ordinary
// save with the given URL parameters.
func addToSet(parameters string) action {
	return func(ctx context.Context, c *workloadClient) error {
		ctx, cancel := c.withRequestTimeout(ctx)
		defer cancel()
		op, element := c.beginOp(), c.uniqueNumber()
		op.Writes[histories.SetKey] = element
		err := c.Do(ctx, c.node, "POST bulk_docs"+parameters, nodes.Batch(nodes.Put(c.documentID(fmt.Sprint(element)), nodes.Object{"Value": element})), nil)
		switch {
		case err == nil:
			c.record(op, histories.OK)
		case c.isStrict && nodes.Status(err) == http.StatusServiceUnavailable:
			c.record(op, histories.Conflict) // a strict database promises that nothing was written
		case !errors.Is(err, nodes.ErrDown):
			c.record(op, histories.Unknown)
		}
		return err
	}
}

func readSet(ctx context.Context, c *workloadClient) error {
	ctx, cancel := c.withRequestTimeout(ctx)
	defer cancel()
	op := c.beginOp()
	var found struct{ Results []nodes.Document }
	if err := c.Do(ctx, c.node, "GET docs?pageSize=1000000&startsWith="+c.documentID(""), nil, &found); err != nil {
		return err
	}
	for _, doc := range found.Results {
		op.Lists[histories.SetKey] = append(op.Lists[histories.SetKey], doc.Value)
	}
	c.record(op, histories.OK)
	return nil
}
