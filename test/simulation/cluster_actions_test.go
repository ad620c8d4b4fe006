package simulation_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// clusterActions lists the client actions that go through the Raft log. The number in each row is
// its action.weight.
var clusterActions = []action{
	{"read value registers", 8, readValueRegisters},
	{"read document registers", 4, readDocumentRegisters},
	{"swap document registers", 12, swapDocumentRegisters},
	{"write value register", 12, writeValueRegister},
	{"next identity", 8, nextIdentity},
	{"maintain", 4, maintain},
	{"transaction", 3, putInClusterTransaction},
	{"administer", 24, administer},
	{"control the observer", 6, controlObserver},
	{"change members", 8, changeMembers},
	{"silence an alert", 2, silenceAlert},
}

// silenceAlert dismisses or postpones an alert, or undoes that.
func silenceAlert(c *client) error {
	silence := state.Silence{AlertID: fmt.Sprint("NodeDown-", c.number%3)}
	switch c.rand.IntN(3) {
	case 0:
		silence.Forever = true
	case 1:
		silence.PostponedUntil = time.Now().Add(time.Second).UTC()
	}
	_, err := c.proc.Cluster().Propose(c.ctx, cluster.Proposal{Command: state.SilenceAlert{Silence: silence}})
	return c.errOrDied(err)
}

// nextIdentity takes the next value of a random identity, which is a cluster-wide counter for IDs
// with a name that ends in "|". It counts that value in the model, for checkIdentities.
func nextIdentity(c *client) error {
	name := fmt.Sprintf("identity%d|", c.rand.IntN(sharedCount))
	result, err := c.proc.ProposeValues(c.ctx, "", values.NextIdentities{Name: dbName, Takes: []values.IdentityRequest{{Identity: name, Count: 1}}})
	if err = c.errOrDied(err); err != nil {
		return err
	}
	m := &c.sim.model
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.identities[name] == nil {
		m.identities[name] = map[int64]int{}
	}
	m.identities[name][result.Numbers[0]]++
	return nil
}

// putInClusterTransaction writes a new document with a cluster-wide transaction, and records it in
// the model. The ID prefix "decided/" and the collection Decided mark documents that such
// transactions write. The empty change vector passed to Transact means that the client has not
// loaded the document.
func putInClusterTransaction(c *client) error {
	id := fmt.Sprint("decided/", c.number)
	item := c.sim.model.beginWrite("document "+id, fmt.Sprint(c.number))
	_, _, err := c.proc.ClusterTx().Transact(c.ctx, fmt.Sprint("transaction ", c.number), values.Transaction{Name: dbName, Documents: []values.DocumentWrite{{
		ID: id, Document: json.RawMessage(fmt.Sprintf(`{"v":"%d","@metadata":{"@collection":"Decided"}}`, c.number)),
	}}}, []string{""})
	err = c.errOrDied(err)
	c.sim.model.finishWrite(item, err)
	return err
}

// proposals holds a function for each type of command that an operator can issue. A function
// returns nil if it has nothing to propose. Most of the commands target the side database with the
// given name, so that they cannot disturb the checked database.
//
// The compare-exchange values with the prefix "short/" expire 10 seconds into the run, whose clock
// starts on January 1, 2000.
var proposals = []func(c *client, name string) state.Command{
	func(c *client, name string) state.Command { return c.sim.newDatabase(name, 2) },
	func(c *client, name string) state.Command {
		return state.ChangeSecurity{Changes: []state.SecurityChange{{Kind: "secret", Name: name, Value: fmt.Append(nil, c.number)}}}
	},
	func(_ *client, name string) state.Command {
		return state.UpdateDatabase{Name: name, Record: json.RawMessage(fmt.Sprintf(`{"DatabaseName":%q}`, name))}
	},
	func(_ *client, name string) state.Command {
		return state.DeleteDatabases{Names: []string{name}, HardDelete: true}
	},
	func(c *client, name string) state.Command {
		return state.SetDisabled{Names: []string{name}, Disabled: c.rand.IntN(2) == 0}
	},
	func(c *client, name string) state.Command {
		return state.SetLockMode{Names: []string{name}, Mode: state.LockMode([]string{"Unlock", "PreventDeletesIgnore"}[c.rand.IntN(2)])}
	},
	func(c *client, name string) state.Command {
		return state.PutSettings{Name: name, Settings: json.RawMessage(fmt.Sprintf(`{"n":"%d"}`, c.number))}
	},
	func(c *client, _ string) state.Command {
		return state.PutClientConfiguration{Configuration: json.RawMessage(fmt.Sprintf(`{"MaxNumberOfRequestsPerSession":%d}`, c.number+1))}
	},
	func(_ *client, name string) state.Command {
		return state.PutRecordFields{Name: name, Fields: json.RawMessage(`{"Refresh":{"Disabled":true}}`)}
	},
	func(c *client, name string) state.Command {
		return state.PutIndexes{
			Name: name, Static: json.RawMessage(fmt.Sprintf(`{"i%d":{"Name":"i%d","Maps":["from d in docs select new { d.v }"]}}`, c.number%3, c.number%3)),
		}
	},
	func(c *client, name string) state.Command { // the nodes follow with FinishIndexDeployment
		const definition = `{"r":{"Name":"r","DeploymentMode":"Rolling","Maps":["from d in docs select new { v = %d }"]}}`
		return state.PutIndexes{Name: name, Static: json.RawMessage(fmt.Sprintf(definition, c.number%3))}
	},
	func(c *client, _ string) state.Command {
		return state.PutCode{Kind: state.Sorters, Put: json.RawMessage(fmt.Sprintf(`{"s%d":{"Name":"s%d","Code":"x"}}`, c.number%3, c.number%3))}
	},
	func(c *client, name string) state.Command {
		if c.sim.seed%2 == 0 {
			// with an even seed the spare node is never removed, so it may get a replica of the
			// checked database
			name = dbName
		}
		d, ok := c.proc.Cluster().State().Database(name)
		for _, n := range c.proc.Cluster().State().Nodes {
			if ok && !d.Topology.Has(n.Tag) {
				return state.AddReplica{Name: name, Tag: n.Tag}
			}
		}
		return nil
	},
	func(c *client, _ string) state.Command {
		d, ok := c.proc.Cluster().State().Database(dbName)
		if !ok {
			return nil
		}
		order := slices.Clone(d.Topology.Members)
		c.rand.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
		return state.ReorderMembers{Name: dbName, Order: order}
	},
	func(c *client, _ string) state.Command {
		return values.DeleteCompareExchange{Name: dbName, Key: "none", Index: uint64(c.number)}
	},
	func(c *client, _ string) state.Command {
		cmd, err := values.NewPutCompareExchange(dbName, fmt.Sprint("short/", c.number), 0, []byte("1"),
			json.RawMessage(`{"@expires":"2000-01-01T00:00:10.0000000Z"}`))
		if err != nil {
			panic(err)
		}
		return cmd
	},
	func(c *client, _ string) state.Command {
		return values.SeedIdentity{Name: dbName, Identity: "seeded|", Value: int64(c.number)}
	},
}

// chooseSideDatabase returns the name of a random side database. It usually creates the database if
// that is missing, because otherwise few commands for it would succeed.
func chooseSideDatabase(c *client) string {
	name := fmt.Sprint("side", c.rand.IntN(2))
	if _, ok := c.proc.Cluster().State().Database(name); !ok && c.rand.IntN(4) > 0 {
		// If this fails, the caller's command tests the rejection.
		_, _ = c.proc.Cluster().Propose(c.ctx, cluster.Proposal{Command: c.sim.newDatabase(name, 2)})
	}
	return name
}

// administer proposes a random command from proposals, followed by commands for backups and ongoing
// tasks.
func administer(c *client) error {
	cmd := proposals[c.rand.IntN(len(proposals))](c, chooseSideDatabase(c))
	if cmd == nil {
		return errSkipped
	}
	c.traceDetail = " " + cmd.Type()
	_, err := c.proc.Cluster().Propose(c.ctx, cluster.Proposal{Command: cmd})
	administerBackups(c)
	administerOngoing(c)
	return c.errOrDied(err)
}

// newDatabase returns the command that creates a database with revisions, compression and
// expiration. DynamicNodesDistribution lets the observer replace lost replicas, and is set only if
// the database may use the spare node.
//
// Scripts resolve the conflicts in the collections Merged and Imported. In the other collections
// the latest version wins, except in every fourth seed. There the conflicts stay unresolved, so
// that the replicas must also agree on conflicting versions.
func (sim *simulation) newDatabase(name string, replicas int) state.CreateDatabase {
	record := `{"DatabaseName":%q,"Topology":{"DynamicNodesDistribution":%t},"Revisions":{"Default":{"Disabled":false,"MinimumRevisionsToKeep":3}},"DocumentsCompression":{"Collections":["Hot","Owned"]},` +
		`"Expiration":{"DeleteFrequencyInSec":1},` +
		`"ConflictSolverConfig":{"ResolveToLatest":%t,"ResolveByCollection":{"Merged":{"Script":"return {v: Math.max(...docs.map(d => d.v))};"},` +
		`"Imported":{"Script":"return {v: Math.min(...docs.map(d => d.v))};"}}}}`
	if c := sim.consistency; name == dbName && c.usesStrict() {
		record = fmt.Sprintf(`{"Encrypted":%t,"Settings":%s,%s`, c.encrypted, modeSettings(c.startsStrict), record[1:])
	}
	return state.CreateDatabase{Name: name, ReplicationFactor: replicas, Record: json.RawMessage(fmt.Sprintf(record, name, sim.mayUseSpareNode(name), sim.seed%4 != 0))}
}

// changeMembers adds the spare node to the cluster, switches it between voter (the role
// state.Member) and watcher, or removes it.
func changeMembers(c *client) error {
	change := cluster.MemberChange{}
	tags := tagsByAddress(c.proc)
	spare := c.sim.nodes[len(c.sim.nodes)-1]
	tag, inCluster := tags[spare.address]
	switch {
	case inCluster && c.sim.seed%2 == 0:
		// with an even seed the spare node may have a replica, whose unreplicated writes would be
		// lost with it
		return errSkipped
	case !inCluster:
		change.Add = &cluster.NewNode{Address: spare.address}
	case c.rand.IntN(2) == 0:
		node, _ := c.proc.Cluster().State().Node(tag)
		role := state.Member
		if node.Role == state.Member {
			role = state.Watcher
		}
		change.Role = &state.ChangeRole{Tag: tag, Role: role}
	default:
		change.Remove = tag
	}
	text, err := json.Marshal(change)
	if err != nil {
		return err
	}
	if tagsByAddress(c.proc)[c.sim.nodes[0].address] == "" {
		return errSkipped // the client is on the spare node, which is not in the cluster
	}
	c.traceDetail = " " + string(text)
	_, err = c.proc.Membership().ChangeMembers(c.ctx, change)
	return c.errOrDied(err)
}

// tagsByAddress returns the tag of each cluster member by address, according to proc.
func tagsByAddress(proc *process) map[string]string {
	tags := map[string]string{}
	for _, n := range proc.Cluster().State().Nodes {
		tags[n.Address] = n.Tag
	}
	return tags
}
