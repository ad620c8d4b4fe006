package metamorphic

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"
)

// operation is something that a step can do. It accepts any state of the database, so that a script
// stays valid when steps are removed.
type operation struct {
	// params has a word for each argument: ID for a document, VALUE for a number that identifies the
	// write, or the choices of the generator, separated by "|".
	params string
	// weight is the relative frequency in generated scripts. With 0, the generator adds the
	// operation only in particular places.
	weight int
	// needs names an operation that must come earlier for this one to have an effect.
	needs string
	// isFault marks an operation that acts on nodes, the network or time, and sends no request.
	isFault bool
	run     func(c client, args []string) response
}

const (
	guards      = "unguarded|unguarded|unguarded|unguarded|loaded|loaded|loaded|blind"
	policyNames = "none|all|disabled|keep-0|keep-1|keep-2|keep-3|age|age-keep-2|purge|gradual"
	dueJobs     = "Expiration|Refresh|DataArchival"
	seriesJob   = "TimeSeriesPolicies"
	hours       = "0|1|2|3|4|5"
)

var operations = map[string]operation{
	"put":            {params: "ID VALUE", weight: 8, run: client.put},
	"put-other":      {params: "ID VALUE", weight: 1, run: client.putOther},
	"delete":         {params: "ID", weight: 4, run: client.delete},
	"patch":          {params: "ID VALUE", weight: 2, run: client.patch},
	"bulk-insert":    {params: "ID VALUE", weight: 2, run: client.bulkInsert},
	"move":           {params: "ID VALUE", weight: 2, run: client.move},
	"cluster-put":    {params: "ID VALUE " + guards, weight: 3, run: client.clusterPut},
	"cluster-move":   {params: "ID VALUE " + guards, weight: 2, run: client.clusterMove},
	"cluster-delete": {params: "ID " + guards, weight: 3, run: client.clusterDelete},

	"attach":         {params: "ID x|y VALUE", weight: 3, run: client.attach},
	"detach":         {params: "ID x|y", weight: 2, needs: "attach", run: client.detach},
	"increment":      {params: "ID x|y VALUE", weight: 3, run: client.increment},
	"delete-counter": {params: "ID x|y", weight: 2, needs: "increment", run: client.deleteCounter},
	"append":         {params: "ID s|s|INC:s " + hours + " VALUE", weight: 4, run: client.appendEntry},
	"delete-entries": {params: "ID s|s|INC:s " + hours, weight: 2, needs: "append", run: client.deleteEntries},
	"series-policy":  {params: "2|4|100 raw|rollup", weight: 2, needs: "append", run: client.setSeriesPolicy},

	"revisions":       {params: "Default|Users|Orders " + policyNames, weight: 2, run: client.setRevisionPolicy},
	"force-revision":  {params: "ID", weight: 2, run: client.forceRevision},
	"revert":          {params: "ID 0|1|2|3", weight: 3, run: client.revert},
	"mark":            {run: client.mark},
	"revert-to-mark":  {weight: 2, needs: "mark", run: client.revertToMark},
	"enforce":         {params: "policy|forced", weight: 1, run: client.enforce},
	"delete-revision": {params: "ID 0|1|2|all", weight: 2, run: client.deleteRevision},
	"export":          {run: client.export},
	"import":          {params: "data|data|documents|tombstones", weight: 3, needs: "export", run: client.importDump},

	"schema":    {params: "Users|Users|Orders|none", weight: 1, run: client.setSchema},
	"schedule":  {params: "ID DataArchival|" + dueJobs, weight: 3, run: client.schedule},
	"unarchive": {params: "ID", weight: 2, needs: "schedule", run: client.unarchive},
	"run-job":   {params: dueJobs + "|" + seriesJob, weight: 1, run: client.runJob},
	"start-job": {params: dueJobs + "|" + seriesJob, run: client.startJob},

	"wait":      {params: "100ms|" + (revisionAge + time.Second).String(), weight: 1, isFault: true, run: client.wait},
	"partition": fault("GROUPS", (*testCluster).partition),
	"stop":      fault("NODES", (*testCluster).stop),
	"restart":   fault("NODES", (*testCluster).restart),
	"throttle":  fault("NODE", func(c *testCluster, host string) { c.throttle(host, 20_000) }),
	"heal":      fault("", func(c *testCluster, _ string) { c.heal() }),
}

func fault(param string, inject func(c *testCluster, arg string)) operation {
	return operation{params: param, isFault: true, run: func(c client, args []string) response {
		inject(c.cluster, strings.Join(args, ""))
		return response{}
	}}
}

func (c client) wait(args []string) response {
	duration, err := time.ParseDuration(args[0])
	if err != nil {
		c.cluster.t.Fatal(err)
	}
	<-time.After(duration)
	return response{}
}

func (c client) integer(arg string) int {
	n, err := strconv.Atoi(arg)
	if err != nil {
		c.cluster.t.Error(err)
	}
	return n
}

// collection returns the collection of a document, or Users if the document is missing.
func (c client) collection(id string) string {
	return cmp.Or(c.get("docs?id="+id).document().text("@collection"), "Users")
}

func (c client) otherCollection(id string) string {
	if c.collection(id) == "Users" {
		return "Orders"
	}
	return "Users"
}

func newBody(value, collection string) string {
	return fmt.Sprintf(`{"V":%s,"@metadata":{"@collection":%q}}`, value, collection)
}

// command is a command of a batch.
type command map[string]any

func putCommand(id, value, collection string) command {
	return command{"Type": "PUT", "Id": id, "Document": json.RawMessage(newBody(value, collection))}
}

func deleteCommand(id string) command { return command{"Type": "DELETE", "Id": id} }

func (c client) batch(commands ...command) response {
	return c.send("POST bulk_docs", `{"Commands":`+encode(commands)+`}`)
}

func (c client) put(args []string) response {
	return c.send("PUT docs?id="+args[0], newBody(args[1], c.collection(args[0])))
}

// putOther creates a missing document in Orders, and tries to change the collection of any other.
func (c client) putOther(args []string) response {
	return c.send("PUT docs?id="+args[0], newBody(args[1], c.otherCollection(args[0])))
}

func (c client) delete(args []string) response { return c.send("DELETE docs?id="+args[0], "") }

func (c client) runScript(id, source string) response {
	return c.send("PATCH docs?id="+id, fmt.Sprintf(`{"Patch":{"Script":%q}}`, source))
}

func (c client) patch(args []string) response { return c.runScript(args[0], "this.V = "+args[1]) }

func (c client) bulkInsert(args []string) response {
	return c.send("POST bulk_insert", encode([]command{putCommand(args[0], args[1], c.collection(args[0]))}))
}

// move deletes a document and stores it in the other collection, in one transaction.
func (c client) move(args []string) response {
	return c.batch(deleteCommand(args[0]), putCommand(args[0], args[1], c.otherCollection(args[0])))
}

// clusterWide sends a cluster-wide transaction. guard is "unguarded" to disable atomic guards,
// "loaded" for a session that loads the document first, or "blind" for one that does not.
func (c client) clusterWide(cmd command, guard string) response {
	if guard == "loaded" {
		cmd["OriginalChangeVector"] = c.loadClusterWide(fmt.Sprint(cmd["Id"]))
	}
	return c.send(fmt.Sprint("POST bulk_docs?disableAtomicDocumentWrites=", guard == "unguarded"),
		`{"TransactionMode":"ClusterWide","Commands":[`+encode(cmd)+`]}`)
}

// loadClusterWide returns the change vector of a document, or of the guard that a missing one has left.
func (c client) loadClusterWide(id string) string {
	r := c.get("docs?txMode=ClusterWide&id=" + id)
	var body struct {
		CompareExchangeValueIncludes map[string]struct{ ChangeVector string }
	}
	r.decode(&body)
	return cmp.Or(r.document().text("@change-vector"), body.CompareExchangeValueIncludes["rvn-atomic/"+id].ChangeVector)
}

func (c client) clusterPut(args []string) response {
	return c.clusterWide(putCommand(args[0], args[1], c.collection(args[0])), args[2])
}

func (c client) clusterMove(args []string) response {
	return c.clusterWide(putCommand(args[0], args[1], c.otherCollection(args[0])), args[2])
}

func (c client) clusterDelete(args []string) response {
	return c.clusterWide(deleteCommand(args[0]), args[1])
}

func (c client) attach(args []string) response {
	return c.send("PUT attachments?id="+args[0]+"&name="+args[1], args[2])
}

func (c client) detach(args []string) response {
	return c.send("DELETE attachments?id="+args[0]+"&name="+args[1], "")
}

func (c client) updateCounter(id, change string) response {
	return c.send("POST counters", fmt.Sprintf(`{"Documents":[{"DocumentId":%q,"Operations":[%s]}]}`, id, change))
}

func (c client) increment(args []string) response {
	return c.updateCounter(args[0], fmt.Sprintf(`{"Type":"Increment","CounterName":%q,"Delta":%s}`, args[1], args[2]))
}

func (c client) deleteCounter(args []string) response {
	return c.updateCounter(args[0], fmt.Sprintf(`{"Type":"Delete","CounterName":%q}`, args[1]))
}

// entryTime returns the time of an entry with an age in hours. A bubble starts at midnight, and the
// entries are at half past, so that none passes a retention time during a run.
func (c client) entryTime(age string) string {
	return fmt.Sprintf("1999-12-31T%02d:30:00Z", 23-c.integer(age))
}

func (c client) appendEntry(args []string) response {
	list := "Appends"
	if strings.HasPrefix(args[1], "INC:") {
		list = "Increments"
	}
	return c.send("POST timeseries?docId="+args[0],
		fmt.Sprintf(`{"Name":%q,%q:[{"Timestamp":%q,"Values":[%s]}]}`, args[1], list, c.entryTime(args[2]), args[3]))
}

// deleteEntries deletes the entries that have at least the given age.
func (c client) deleteEntries(args []string) response {
	return c.send("POST timeseries?docId="+args[0],
		fmt.Sprintf(`{"Name":%q,"Deletes":[{"To":%q}]}`, args[1], c.entryTime(args[2])))
}

// seriesConfig keeps the raw entries of Users for some hours. policies is the content of an array.
func seriesConfig(retentionHours int, policies string) string {
	raw := fmt.Sprintf(`{"Name":"rawpolicy","RetentionTime":{"Value":%d,"Unit":"Second"}}`, retentionHours*3600)
	return `{"PolicyCheckFrequency":"00:00:01","Collections":{"Users":{"RawPolicy":` + raw + `,"Policies":[` + policies + `]}}}`
}

func (c client) setSeriesPolicy(args []string) response {
	policies := ""
	if args[1] == "rollup" {
		policies = `{"Name":"sum","AggregationTime":{"Value":7200,"Unit":"Second"}}`
	}
	return c.send("POST "+jobs[seriesJob].path, seriesConfig(c.integer(args[0]), policies))
}

// revisionAge is the age limit in revisionPolicies.
const revisionAge = 6 * time.Second

var revisionPolicies = map[string]string{
	"all":        `{}`,
	"disabled":   `{"Disabled":true}`,
	"keep-0":     `{"MinimumRevisionsToKeep":0}`,
	"keep-1":     `{"MinimumRevisionsToKeep":1}`,
	"keep-2":     `{"MinimumRevisionsToKeep":2}`,
	"keep-3":     `{"MinimumRevisionsToKeep":3}`,
	"age":        `{"MinimumRevisionAgeToKeep":"00:00:06"}`,
	"age-keep-2": `{"MinimumRevisionAgeToKeep":"00:00:06","MinimumRevisionsToKeep":2}`,
	"purge":      `{"PurgeOnDelete":true}`,
	"gradual":    `{"MinimumRevisionsToKeep":2,"MaximumRevisionsToDeleteUponDocumentUpdate":2}`,
}

// setRevisionPolicy replaces the default policy or that of one collection, and keeps the others.
func (c client) setRevisionPolicy(args []string) response {
	c.cluster.mu.Lock()
	if args[1] == "none" {
		delete(c.cluster.policies, args[0])
	} else {
		c.cluster.policies[args[0]] = json.RawMessage(revisionPolicies[args[1]])
	}
	collections := maps.Clone(c.cluster.policies)
	c.cluster.mu.Unlock()
	fallback := collections["Default"]
	delete(collections, "Default")
	return c.send("POST admin/revisions/config", encode(map[string]any{"Default": fallback, "Collections": collections}))
}

func (c client) forceRevision(args []string) response {
	return c.batch(command{"Type": "ForceRevisionCreation", "Id": args[0]})
}

// revisionVector returns the change vector of the revision at a position, where 0 is the newest. If
// the history is shorter, it returns a vector that no revision has.
func (c client) revisionVector(id, position string) string {
	revision := c.get("revisions?pageSize=1&id=" + id + "&start=" + position).document()
	return cmp.Or(revision.text("@change-vector"), "Z:1-AAAAAAAAAAAAAAAAAAAAAA")
}

func (c client) revert(args []string) response {
	return c.send("POST revisions/revert/docs",
		fmt.Sprintf(`{"IdToChangeVector":{%q:%q}}`, args[0], c.revisionVector(args[0], args[1])))
}

// mark remembers the time, for revertToMark.
func (c client) mark([]string) response {
	c.cluster.mu.Lock()
	defer c.cluster.mu.Unlock()
	c.cluster.markedAt = time.Now()
	return response{}
}

func (c client) markedTime() string {
	c.cluster.mu.Lock()
	defer c.cluster.mu.Unlock()
	return c.cluster.markedAt.UTC().Format("2006-01-02T15:04:05.0000000Z")
}

func (c client) revertToMark([]string) response {
	return c.send("POST revisions/revert", fmt.Sprintf(`{"Time":%q}`, c.markedTime()))
}

func (c client) enforce(args []string) response {
	return c.send("POST admin/revisions/config/enforce", fmt.Sprintf(`{"IncludeForceCreated":%t}`, args[0] == "forced"))
}

func (c client) deleteRevision(args []string) response {
	request := map[string][]string{"DocumentIds": {args[0]}}
	if args[1] != "all" {
		request["RevisionsChangeVectors"] = []string{c.revisionVector(args[0], args[1])}
	}
	return c.send("DELETE admin/revisions", encode(request))
}

// dumpTypes lists the item types of each kind of import. None has the database record.
var dumpTypes = map[string]string{
	"documents":  "Documents",
	"data":       "Documents,RevisionDocuments,Attachments,CounterGroups,TimeSeries",
	"tombstones": "Documents,RevisionDocuments,Attachments,CounterGroups,TimeSeries,Tombstones",
}

// export remembers a dump, for importDump.
func (c client) export([]string) response {
	r := c.get("smuggler/export?compression=none&operateOnTypes=" + dumpTypes["tombstones"])
	c.cluster.mu.Lock()
	defer c.cluster.mu.Unlock()
	if r.ok() {
		c.cluster.dump = r.body
	}
	return r
}

func (c client) importDump(args []string) response {
	c.cluster.mu.Lock()
	dump := c.cluster.dump
	c.cluster.mu.Unlock()
	if dump == "" {
		return response{}
	}
	return c.send("POST smuggler/import?maxErrors=1000&operateOnTypes="+dumpTypes[args[0]], dump)
}

// setSchema allows only even values in one collection, and any value in the others.
func (c client) setSchema(args []string) response {
	return c.send("POST admin/schema-validation/config",
		fmt.Sprintf(`{"ValidatorsPerCollection":{%q:{"Schema":%q}}}`, args[0], `{"properties":{"V":{"multipleOf":2}}}`))
}

// jobs lists the background jobs, with their configuration and the metadata that makes a document
// due. They are paused until a step runs them, so that their writes have a place in the sequence.
var jobs = map[string]struct{ path, config, property string }{
	"Expiration":   {"admin/expiration/config", `{"DeleteFrequencyInSec":1}`, "@expires"},
	"Refresh":      {"admin/refresh/config", `{"RefreshFrequencyInSec":1}`, "@refresh"},
	"DataArchival": {"admin/data-archival/config", `{"ArchiveFrequencyInSec":1}`, "@archive-at"},
	seriesJob:      {path: "admin/timeseries/config", config: seriesConfig(100, "")},
}

// schedule makes a document due for a job.
func (c client) schedule(args []string) response {
	return c.runScript(args[0], fmt.Sprintf(`this["@metadata"][%q] = "1999-01-01T00:00:00Z"`, jobs[args[1]].property))
}

func (c client) unarchive(args []string) response {
	return c.runScript(args[0], "archived.unarchive(this)")
}

// startJob makes a job run every second on the client's node.
func (c client) startJob(args []string) response {
	if r := c.send("POST admin/tasks/assign?pin=true&name="+args[0]+"&node="+strings.ToUpper(c.host), ""); !r.ok() {
		return r
	}
	return c.send("POST admin/tasks/resume?name="+args[0], "")
}

// runJob lets a job make one pass on the client's node.
func (c client) runJob(args []string) response {
	if r := c.startJob(args); !r.ok() {
		return r
	}
	<-time.After(250 * time.Millisecond)
	return c.send("POST admin/tasks/pause?name="+args[0], "")
}
