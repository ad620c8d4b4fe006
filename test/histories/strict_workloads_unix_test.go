//go:build unix

package histories_test

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/test/histories"
	"github.com/rookerydb/rookery/test/nodes"
)

// strictWorkloads returns the workloads for a strict database. All acknowledged writes must survive
// the loss of a node, and no final read may be stale.
//
// A session with optimistic concurrency is strictly serializable if it loads its documents with one
// request, and writes all of them or none. A snapshot session needs neither restriction.
func strictWorkloads() []workload {
	var all []workload
	for _, kind := range []sessionKind{
		{name: "go", open: openGoSession, deletes: true},
		{name: "go-snapshot", open: openSnapshotSession, deletes: true, isSnapshot: true},
		{name: "official", open: openOfficialSession},
	} {
		all = append(all, workload{
			name: "list-append-" + kind.name, step: randomAction(kind.readLists, kind.appendToLists, kind.appendByPatch),
			read: finalSessions.readLists, check: histories.CheckLists,
		}, workload{
			name: "bank-" + kind.name, step: randomAction(kind.readNumbers, kind.transfer, kind.transferByPatch),
			read: finalSessions.readNumbers, check: histories.CheckBank,
		}, workload{
			name: "register-" + kind.name, step: randomAction(kind.readNumbers, kind.compareAndSwap),
			read: finalSessions.readNumbers, check: histories.CheckRegisters,
		})
	}
	all = append(all, workload{
		// Cluster-wide transactions share the log with the other writes.
		name: "list-append-cluster-wide", step: randomAction(readLists, appendToLists),
		read: readLists, check: histories.CheckLists,
	})
	all = append(all,
		workload{name: "set", step: addToSet(""), read: readSet, check: histories.CheckSet},
		workload{name: "set-go-client", step: addWithClient, read: readSet, check: histories.CheckSet})
	for i := range all {
		all[i].survivesLoss = true
	}
	return all
}

// A session is a session of some client, which chooses the nodes and fails over by itself.
type session interface {
	// load reads documents with one request. A missing document is the zero value.
	load(ctx context.Context, ids []string) ([]document, error)
	// save applies changes in one transaction. The outcome is empty if the client reports that the
	// save had no effect, for another reason than a conflict.
	save(ctx context.Context, changes []change) (histories.Outcome, error)
	// lastNode returns the tag of the node that got the last request.
	lastNode() string
	end()
}

// document is a list, an account or a register.
type document struct {
	Value int
	// Values holds the elements of a list, or the numbers of the patches of an account.
	Values []int
	// Repeated holds the numbers of the patches that ran more than once; see patchScript.
	Repeated []int
}

// A change patches a document if Script is set. Otherwise it replaces a document that the session has
// loaded, or deletes it if Document is nil.
type change struct {
	ID       string
	Document *document
	Script   string
	Args     struct{ Number, Amount int }
}

// patchScript appends a unique number to a document, and adds an amount to its value. If the same
// patch runs again, the script records that instead, and finalSession.load decides whether the client
// was allowed to repeat it.
const patchScript = `
	this.Values = this.Values || [];
	if (this.Values.includes(args.Number)) {
		this.Repeated = (this.Repeated || []).concat(args.Number);
	} else {
		this.Values.push(args.Number);
		this.Value = (this.Value || 0) + args.Amount;
	}`

func (c *workloadClient) newPatch(key string, number, amount int) change {
	patch := change{ID: c.documentID(key), Script: patchScript}
	patch.Args.Number = number
	patch.Args.Amount = amount
	return patch
}

// sessionKind is a kind of session. Its methods are the actions of the workloads.
type sessionKind struct {
	name       string
	open       func(context.Context, *workloadClient) (session, error)
	isSnapshot bool
	// deletes is set if registers are also deleted. A client that resends saves without an ID could
	// create a register a second time after that.
	deletes bool
}

// transaction is a session and the operation that records it.
type transaction struct {
	c          *workloadClient
	session    session
	isSnapshot bool
	op         histories.Op
	changes    []change
}

// transact loads the documents with the given keys in a new session, and passes them to body. It
// then saves the changes that body has added, if any, and records the operation.
func (k sessionKind) transact(
	ctx context.Context, c *workloadClient, keys []string, body func(*transaction, []document),
) error {
	tx := &transaction{c: c, op: c.beginOp(), isSnapshot: k.isSnapshot}
	var err error
	if tx.session, err = k.open(ctx, c); err != nil {
		return err
	}
	defer tx.session.end()
	docs, err := tx.load(ctx, keys)
	if err != nil {
		return err
	}
	body(tx, docs)
	outcome := histories.OK
	if len(tx.changes) > 0 {
		outcome, err = tx.session.save(ctx, tx.changes)
	}
	// The checkers report values of a save that is not recorded, so they verify that it had no effect.
	if outcome != "" {
		tx.op.Node = tx.session.lastNode()
		c.record(tx.op, outcome)
	}
	return err
}

// load reads the documents with the given keys. A snapshot session makes a request for each.
func (tx *transaction) load(ctx context.Context, keys []string) (docs []document, err error) {
	keysPerRequest := len(groupKeys)
	if tx.isSnapshot {
		keysPerRequest = 1
	}
	for chunk := range slices.Chunk(keys, keysPerRequest) {
		loaded, err := tx.session.load(ctx, tx.c.documentIDs(chunk))
		if err != nil {
			return nil, err
		}
		docs = append(docs, loaded...)
	}
	return docs, nil
}

func (tx *transaction) put(key string, doc *document) {
	tx.changes = append(tx.changes, change{ID: tx.c.documentID(key), Document: doc})
}

// pickKeys returns the keys that a transaction reads, and the number of them that it writes. Only a
// snapshot session may leave some unwritten, because the others allow write skew.
func (k sessionKind) pickKeys(c *workloadClient) (keys []string, written int) {
	written = 1 + c.random.IntN(2)
	if k.isSnapshot {
		return c.pickKeys(written + c.random.IntN(2)), written
	}
	return c.pickKeys(written), written
}

func (k sessionKind) readLists(ctx context.Context, c *workloadClient) error {
	return k.transact(ctx, c, groupKeys, func(tx *transaction, docs []document) {
		for i, key := range groupKeys {
			tx.op.Lists[key] = docs[i].Values
		}
	})
}

func (k sessionKind) appendToLists(ctx context.Context, c *workloadClient) error {
	keys, written := k.pickKeys(c)
	return k.transact(ctx, c, keys, func(tx *transaction, docs []document) {
		for i, key := range keys {
			tx.op.Lists[key] = docs[i].Values
		}
		for i, key := range keys[:written] {
			tx.op.Writes[key] = c.uniqueNumber()
			docs[i].Values = append(slices.Clone(docs[i].Values), tx.op.Writes[key])
			tx.put(key, &docs[i])
		}
	})
}

// appendByPatch appends to one or two lists without reading them.
func (k sessionKind) appendByPatch(ctx context.Context, c *workloadClient) error {
	return k.transact(ctx, c, nil, func(tx *transaction, _ []document) {
		for _, key := range c.pickKeys(1 + c.random.IntN(2)) {
			tx.op.Writes[key] = c.uniqueNumber()
			tx.changes = append(tx.changes, c.newPatch(key, tx.op.Writes[key], 0))
		}
	})
}

func (k sessionKind) readNumbers(ctx context.Context, c *workloadClient) error {
	return k.transact(ctx, c, groupKeys, func(tx *transaction, docs []document) {
		for i, key := range groupKeys {
			tx.op.Reads[key] = docs[i].Value
		}
	})
}

func (k sessionKind) transfer(ctx context.Context, c *workloadClient) error {
	accounts, amount := c.pickKeys(2), 1+c.random.IntN(100)
	return k.transact(ctx, c, accounts, func(tx *transaction, docs []document) {
		for i, delta := range []int{-amount, amount} {
			tx.op.Reads[accounts[i]] = docs[i].Value
			docs[i].Value += delta
			tx.op.Writes[accounts[i]] = docs[i].Value
			tx.put(accounts[i], &docs[i])
		}
	})
}

// transferByPatch moves an amount without reading the accounts. It is recorded as a transfer between
// two empty accounts, because histories.CheckBank uses only the differences.
func (k sessionKind) transferByPatch(ctx context.Context, c *workloadClient) error {
	accounts, amount := c.pickKeys(2), 1+c.random.IntN(100)
	return k.transact(ctx, c, nil, func(tx *transaction, _ []document) {
		for i, delta := range []int{-amount, amount} {
			tx.op.Writes[accounts[i]] = delta
			tx.changes = append(tx.changes, c.newPatch(accounts[i], c.uniqueNumber(), delta))
		}
	})
}

// compareAndSwap overwrites or deletes registers, unless one has changed since it was loaded. The
// load is also recorded as a read of its own, because histories.CheckRegisters needs each
// overwritten value to have been read.
func (k sessionKind) compareAndSwap(ctx context.Context, c *workloadClient) error {
	keys, written := k.pickKeys(c)
	return k.transact(ctx, c, keys, func(tx *transaction, docs []document) {
		for i, key := range keys {
			tx.op.Reads[key] = docs[i].Value
		}
		read := tx.op
		read.Node = tx.session.lastNode()
		read.Writes = nil
		c.record(read, histories.OK)
		for i, key := range keys[:written] {
			if k.deletes && docs[i].Value != 0 && c.random.IntN(5) == 0 {
				tx.op.Writes[key] = 0
				tx.put(key, nil)
				continue
			}
			tx.op.Writes[key] = c.uniqueNumber()
			tx.put(key, &document{Value: tx.op.Writes[key]})
		}
	})
}

// finalSessions make the final reads, which must not fail over to another node.
var finalSessions = sessionKind{
	open: func(_ context.Context, c *workloadClient) (session, error) { return finalSession{c}, nil },
}

// finalSession reads from the node of its client with plain requests.
type finalSession struct{ c *workloadClient }

// load also checks that a patch ran twice only if the official client has resent it.
func (s finalSession) load(ctx context.Context, ids []string) ([]document, error) {
	c := s.c
	ctx, cancel := c.withRequestTimeout(ctx)
	defer cancel()
	var found struct{ Results []document }
	if err := c.Do(ctx, c.node, "GET docs?"+url.Values{"id": ids}.Encode(), nil, &found); err != nil {
		return nil, err
	}
	for i, doc := range found.Results {
		for _, number := range doc.Repeated {
			c.repeatedPatches[number] = true
			if _, isResent := c.resentPatches.Load(number); !isResent {
				c.t.Errorf("anomaly: duplicate write in %s\n  the patch with the number %d ran twice on %s",
					c.group, number, ids[i])
			}
		}
	}
	return found.Results, nil
}

func (finalSession) save(context.Context, []change) (histories.Outcome, error) {
	panic("BUG: a final read saves nothing")
}

func (s finalSession) lastNode() string { return nodes.Tag(s.c.node) }

func (finalSession) end() {}

// routingKey returns the key from which a client library chooses the node of a session. It changes
// whenever the workload's client switches nodes, and with each group.
func (c *workloadClient) routingKey() string { return fmt.Sprint(c.group, "/", c.node) }

// tagOf returns the tag of the node to which a client library has sent a request.
func (r *testRun) tagOf(requestURL string) string {
	return nodes.Tag(slices.IndexFunc(r.PublicURLs(), func(u string) bool { return strings.HasPrefix(requestURL, u+"/") }))
}
