package simulation_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	kind "github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/storage"
)

// An owned document is a document whose body is written only by the clients of one node. Each
// update raises the version in its field v. The invariant is that no acknowledged update is lost,
// although background jobs and clients on other nodes, which may have an old version, change its
// metadata and extensions.

// ownedDocument is the model of an owned document. Only the client that has set its busy flag uses
// it.
type ownedDocument struct {
	busy         bool
	replica      string // the ID and the rollback count of the replica that received the last update
	attempted    int    // the last version that a client sent
	acknowledged int    // the last version that the node acknowledged
	mayExpire    bool   // the acknowledged version or a later one has an @expires time in the past
	mayConflict  bool   // the acknowledged version or a later one was put in conflict
}

// trigger describes how to make a background job write to a document. Each node owns one document
// for each trigger.
type trigger struct {
	name       string
	collection string
	metadata   string // further properties of @metadata, as JSON text that starts with a comma
	// command, unless it is nil, returns a command that is committed with the update.
	command func(c *client, id string, version int) database.Command
}

const (
	expirationTrigger = "expiration"
	conflictTrigger   = "conflict"
	rollupTrigger     = "rollup"
	retentionTrigger  = "retention"
)

// triggers has one trigger for each kind of background write. The clock of a synctest bubble starts
// on 1 January 2000, so these times are in the past for any clock skew. A time series entry from
// the day before is rolled up, and one from 1990 is deleted, because it is beyond the retention
// time in jobsRecord.
var triggers = []trigger{
	{name: rollupTrigger, collection: "Owned", command: appendToNewSeries(time.Date(1999, 12, 31, 0, 0, 0, 0, time.UTC))},
	{name: retentionTrigger, collection: "Owned", command: appendToNewSeries(time.Date(1990, 1, 1, 0, 0, 0, 0, time.UTC))},
	{name: "refresh", collection: "Owned", metadata: `,"@refresh":"1990-01-01T00:00:00Z"`},
	{name: expirationTrigger, collection: "Owned", metadata: `,"@expires":"1990-01-01T00:00:00Z"`},
	{name: conflictTrigger, collection: "Imported", command: importConflict},
}

// appendToNewSeries returns a trigger.command that appends an entry to a time series with a new
// name. The job for time series policies then has to rewrite the list of series in the document's
// metadata: a rollup adds a series, and retention removes the emptied one.
func appendToNewSeries(at time.Time) func(*client, string, int) database.Command {
	return func(_ *client, id string, version int) database.Command {
		entries := []timeseries.Entry{{At: timeseries.InstantOf(at), Values: []float64{1}}}
		return &database.ChangeSeries{In: bundle.SeriesChange{ID: id, Name: fmt.Sprint("s", version), Appends: entries}}
	}
}

// importConflict returns a command that adds a conflicting version with the same v. The
// collection's conflict resolution script keeps the lowest v. If the server wrongly made a later
// update compete with the resolution of this conflict, the update would therefore be lost, and the
// checks would notice.
func importConflict(c *client, id string, version int) database.Command {
	return &database.AddConflict{In: docstore.Version{Document: docstore.Document{
		ID:           id,
		ChangeVector: fmt.Sprintf("Y:1-AAAAAAAAAAAAAAAA%s%05d", c.proc.node.address, version),
		LastModified: time.Now(),
		Collection:   "Imported",
		Data:         c.parseDoc(`{"v":%d,"imported":true,"@metadata":{"@collection":"Imported"}}`, version),
	}}}
}

func ownedID(n *node, triggerName string) string { return "owned/" + n.address + "/" + triggerName }

// acquireOwned returns the model of a document, or nil while another client is updating it.
func (m *model) acquireOwned(id string) *ownedDocument {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.owned[id] == nil {
		m.owned[id] = &ownedDocument{}
	}
	d := m.owned[id]
	if d.busy {
		return nil
	}
	d.busy = true
	return d
}

func (m *model) releaseOwned(d *ownedDocument) {
	m.mu.Lock()
	defer m.mu.Unlock()
	d.busy = false
}

// Results of readVersion for a document that has no single version.
const (
	versionMissing    = 0
	versionInConflict = -1
)

// readVersion returns the field v of a document.
func readVersion(db *database.DB, id string) (version int, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		doc, ok, err := db.Store().Get(tx, id)
		if err != nil || !ok {
			return err
		}
		v, _ := doc.Data.Root().Field("v")
		n, _ := v.Int64()
		version = int(n)
		return nil
	})
	if err != nil && kind.Of(err) == kind.Conflict {
		return versionInConflict, nil
	}
	return version, err
}

// describeViolation describes how a version that was read breaks the invariant, or returns "".
func (d *ownedDocument) describeViolation(version int) string {
	switch {
	case version == versionMissing && d.mayExpire, version == versionInConflict && d.mayConflict:
		return ""
	case version == versionInConflict:
		return "the document is in conflict"
	case version == versionMissing && d.acknowledged > 0:
		return fmt.Sprintf("the document is missing, want version %d", d.acknowledged)
	case version < d.acknowledged:
		return fmt.Sprintf("the document has version %d, want %d", version, d.acknowledged)
	}
	return ""
}

// updateOwned writes the next version of the document that the client's node owns for a trigger. If
// triggerJob is set, that version gives the background job work.
func (c *client) updateOwned(t trigger, triggerJob bool) error {
	if c.db == nil {
		return errSkipped
	}
	id := ownedID(c.proc.node, t.name)
	d := c.sim.model.acquireOwned(id)
	if d == nil {
		return errSkipped
	}
	defer c.sim.model.releaseOwned(d)

	if err := c.proc.SyncStrict(c.ctx, dbName); err != nil {
		return err
	}
	version, err := readVersion(c.db, id)
	if err = c.errOrDied(err); err != nil {
		return err
	}
	_, replicaID := c.db.Store().LastWriter()
	replica := fmt.Sprint(replicaID, " ", c.proc.node.rollbacks)
	if replica != d.replica && version != d.attempted {
		// the node's replica was replaced or rolled back, and has not yet received the earlier
		// updates
		return errSkipped
	}
	if problem := d.describeViolation(version); problem != "" {
		c.sim.reportViolation(lostUpdate, "%s on its own node: %s", id, problem)
	}

	d.replica = replica
	d.attempted++
	expires, conflicts := triggerJob && t.name == expirationTrigger, triggerJob && t.name == conflictTrigger
	d.mayExpire = d.mayExpire || expires
	d.mayConflict = d.mayConflict || conflicts
	err = c.runCommand(c.ownedUpdate(t, d.attempted, triggerJob))
	c.sim.tracef("%s: %s gets version %d, triggers the job %t: %v", c.proc.node.address, id, d.attempted, triggerJob, err)
	if err == nil {
		d.acknowledged, d.mayExpire, d.mayConflict = d.attempted, expires, conflicts
	}
	return err
}

// ownedUpdate returns the batch that updateOwned commits. The padding gives document compression
// something to compress.
func (c *client) ownedUpdate(t trigger, version int, triggerJob bool) *database.Batch {
	id, metadata := ownedID(c.proc.node, t.name), ""
	if triggerJob {
		metadata = t.metadata
	}
	data := c.parseDoc(`{"v":%d,"node":%q,"padding":%q,"@metadata":{"@collection":%q%s}}`,
		version, c.proc.node.address, strings.Repeat("padding ", 20), t.collection, metadata)
	batch := &database.Batch{Commands: []database.Command{&database.Put{In: docstore.Put{ID: id, Data: data}}}}
	if triggerJob && t.command != nil {
		batch.Commands = append(batch.Commands, t.command(c, id, version))
	}
	return batch
}

// raceJob gives a job work on an owned document, and updates the document at about the time at
// which the job runs.
func raceJob(c *client) error {
	t := triggers[c.rand.IntN(len(triggers))]
	if err := c.updateOwned(t, true); err != nil {
		return err
	}
	sleep(time.Duration(c.rand.IntN(1200)) * time.Millisecond)
	return c.updateOwned(t, false)
}

// extendOwned adds a counter, a time series or an attachment to the owned document of a random
// node.
func extendOwned(c *client) error {
	id, name := ownedID(c.sim.nodes[c.rand.IntN(len(c.sim.nodes))], rollupTrigger), fmt.Sprint("x", c.number)
	if !c.hasDocument(id) {
		return errSkipped
	}
	c.traceDetail = " " + id
	switch c.rand.IntN(3) {
	case 0:
		return c.runCommand(&database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: counter.Increment, Name: name, Value: 1}}})
	case 1:
		entries := []timeseries.Entry{{At: entryTime(c.number), Values: []float64{1}}}
		return c.runCommand(&database.ChangeSeries{In: bundle.SeriesChange{ID: id, Name: name, Appends: entries}})
	}
	uploads := c.db.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(c.ctx, strings.NewReader(name))
	if err != nil {
		return err
	}
	return c.runCommand(&database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: name, Content: content}})
}

// jobsRecord holds the fields of the database record for the jobs that only owned documents need.
// Time series are rolled up by the minute, and their raw entries are kept for 30 days. The rollups
// are kept forever, which is written as the value 2147483647 with the unit "None".
const jobsRecord = `{
	"Refresh": {"RefreshFrequencyInSec": 1},
	"TimeSeries": {"PolicyCheckFrequency": "00:00:01", "Collections": {"Owned": {
		"RawPolicy": {"RetentionTime": {"Value": 2592000, "Unit": "Second"}},
		"Policies": [{
			"Name": "ByMinute",
			"AggregationTime": {"Value": 60, "Unit": "Second"},
			"RetentionTime": {"Value": 2147483647, "Unit": "None"}
		}]
	}}}
}`

// totalsIndex is a map-reduce index that writes an output document for each node, with the sum of
// the field v over that node's documents in the collection Owned.
const totalsIndex = `{"Totals": {
	"Name": "Totals",
	"Maps": ["from d in docs.Owned select new { d.node, d.v }"],
	"Reduce": "from r in results group r by r.node into g select new { node = g.Key, v = g.Sum(x => x.v) }",
	"OutputReduceToCollection": "Totals"
}}`

// startJobs configures the background jobs. If the cluster has several nodes, it assigns each task
// to a node other than the first member of the database group, which is the preferred node. In a
// state.Assignment, Mentor names the node that should own the task.
func (sim *simulation) startJobs(size int) {
	ctx, proc := sim.t.Context(), sim.nodes[0].current()
	_, err := proc.PutRecordFields(ctx, "", state.PutRecordFields{Name: dbName, Fields: json.RawMessage(jobsRecord)})
	sim.must("configure the jobs", err)
	_, err = proc.PutIndexes(ctx, "", state.PutIndexes{Name: dbName, Static: json.RawMessage(totalsIndex)})
	sim.must("create the index", err)
	if size == 1 {
		return
	}
	d, _ := proc.Cluster().State().Database(dbName)
	others := d.Topology.Members[1:]
	for _, name := range taskNames {
		change := server.TaskChange{Assign: &state.Assignment{Mentor: others[sim.rand.IntN(len(others))]}}
		_, err := proc.ChangeTask(ctx, "", dbName, name, change)
		sim.must("assign "+name, err)
	}
}

// checkOwned checks the final version of each owned document.
func (sim *simulation) checkOwned(db *database.DB) {
	for _, id := range sortedKeys(sim.model.owned) {
		version, err := readVersion(db, id)
		sim.must("read "+id, err)
		if problem := sim.model.owned[id].describeViolation(version); problem != "" {
			sim.reportViolation(lostUpdate, "%s: %s", id, problem)
		}
	}
}

// describeTotalsMismatch describes how the output of totalsIndex differs from the documents, or
// returns "".
func describeTotalsMismatch(db *database.DB) string {
	sums := map[string]map[string]int{"Owned": {}, "Totals": {}}
	err := db.View(func(tx *storage.ReadTx) (err error) {
		for doc, readErr := range db.Store().Since(tx, 0, 0) {
			if readErr != nil {
				return readErr
			}
			if byNode := sums[doc.Collection]; byNode != nil {
				var body struct {
					Node string
					V    int
				}
				err = errors.Join(err, json.Unmarshal(doc.Data.Text(), &body))
				byNode[body.Node] += body.V
			}
		}
		return err
	})
	if err != nil {
		return err.Error()
	}
	if got, want := fmt.Sprint(sums["Totals"]), fmt.Sprint(sums["Owned"]); got != want {
		return fmt.Sprintf("the output of the map-reduce index is %s, want %s", got, want)
	}
	return ""
}
