package clusterapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestPutDatabase_RejectsUnsupportedAndInvalidProperties(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantRejected := func(record string, status int, want string) {
		t.Helper()
		if got := n.Want(status, "PUT", "/admin/databases?name=refused", record).Body; !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want an error that contains %q", record, got, want)
		}
	}
	wantRejected(`{"Sharding":{"Shards":{"0":{},"1":{}}}}`, http.StatusNotImplemented, "sharding")
	wantRejected(`{"sharding":{"shards":{"0":{}}}}`, http.StatusNotImplemented, "sharding")
	wantRejected(`{"SchemaValidation":{"ValidatorsPerCollection":{"Users":{"Schema":"{"}}}}`, http.StatusBadRequest, "not JSON")
	wantRejected(`{"DataArchival":{"ArchiveFrequencyInSec":"x"}}`, http.StatusBadRequest, "DataArchival")
	wantRejected(`{"AiAgents":[{"Name":"a"}]}`, http.StatusNotImplemented, "AI agents")
	wantRejected(`{"PeriodicBackups":[{"FullBackupFrequency":"0 2 * * *"}]}`, http.StatusNotImplemented, "admin/periodic-backup")
	for _, kind := range state.OngoingKinds {
		wantRejected(fmt.Sprintf(`{%q:[{"Name":"task"}]}`, kind.RecordProperty), http.StatusNotImplemented, "create the task with")
	}
	wantRejected(`{"settings":{"Patching.MaxStepsForScript":"many"}}`, http.StatusBadRequest, "Patching.MaxStepsForScript")
	wantRejected(`{"Revisions":{"Default":{"MinimumRevisionsToKeep":"many"}}}`, http.StatusBadRequest, "Revisions")
	wantRejected(`{"Settings":{"Patching.MaxStepsForScript":"many"}}`, http.StatusBadRequest, "Patching.MaxStepsForScript")
	wantRejected(`{"SqlConnectionStrings":{"dw":"text"}}`, http.StatusBadRequest, "dw")
	wantRejected(`{"Indexes":{"I":{"Name":"I","Maps":["garbage"]}}}`, http.StatusBadRequest, "Indexes.I")
	wantRejected(`{"Indexes":{"I":{"Name":"I","Maps":["from d in docs.A select new { d.x }"],"Fields":{"x":{"Analyzer":"None"}}}}}`,
		http.StatusBadRequest, "Cannot find analyzer")
	wantRejected(`{"Indexes":[{"Name":"I"}]}`, http.StatusBadRequest, "Indexes")
	wantRejected(`{"Analyzers":{"a":{"Name":"a","Code":"class X {}"}}}`, http.StatusBadRequest, "Analyzers.a")
	wantRejected(`{"Sorters":{"s":{"Name":"s","Code":"s =>"}}}`, http.StatusBadRequest, "Sorters.s")
	n.Want(http.StatusNotFound, "GET", "/admin/databases?name=refused", "")
}

// The first record must cause no warning: it configures supported features validly, and has only
// empty, default or disabled values for unsupported features and for "Novel", a property that the
// server does not know. The second record, and the settings after it, are accepted with a warning
// for each part that has no effect.
func TestPutDatabase_WarnsOnlyAboutPartsWithoutEffect(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const harmlessRecord = `{"Disabled":true,"Sharding":{"Shards":{},"BucketRanges":[]},"SchemaValidation":{"Disabled":false,"ValidatorsPerCollection":{}},
		"DataArchival":{"Disabled":true,"ArchiveFrequencyInSec":60},"RemoteAttachments":null,"Studio":{"Disabled":false,"Environment":"None"},
		"Integrations":{"PostgreSql":null},"AiAgents":[],"SqlEtls":[],"UnusedDatabaseIds":[],"DatabaseState":"Normal","Novel":{},
		"DeletionInProgress":{"A":"No"},"EtagForBackup":0,"Expiration":{"Disabled":false,"DeleteFrequencyInSec":60,"Novel":false},
		"Revisions":{"default":{"minimumRevisionsToKeep":2,"PurgeOnDelete":true},"Collections":{"Users":{"Disabled":false}}},
		"ConflictSolverConfig":{"ResolveByCollection":{"Users":{"Script":"return docs[0]","LastModifiedTime":"2020-01-01T00:00:00"}}},
		"TimeSeries":{"Collections":{"Users":{"Policies":[{"Name":"p","AggregationTime":{"Value":60,"Unit":"Second"},
			"RetentionTime":{"Value":1,"Unit":"Month"}}]}},"NamedValues":{"Users":{"Pulse":["bpm"]}}},
		"Client":{"Etag":1,"IdentityPartsSeparator":"-","ReadBalanceBehavior":"None","LoadBalanceBehavior":"None"},
		"Analyzers":{"Own":{"Name":"Own","Code":"{\"Tokenizer\":\"Standard\"}"}},"Sorters":{"Size":{"Name":"Size","Code":"s => s.length"}},
		"Indexes":{"I":{"Name":"I","Maps":["from d in docs.A select new { x = LoadCompareExchangeValue(d.x) }"],"Fields":{"x":{"Analyzer":"Own"}}},
			"R":{"Name":"R","Maps":["from d in docs.A select new { d.x }"],"OutputReduceToCollection":"B",
				"Reduce":"from r in results group r by r.x into g select new { x = g.Key }"}},
		"Topology":{"Members":[],"ReplicationFactor":1},"Settings":{"patching.maxStepsForScript":"5"}}`
	if got := n.Want(http.StatusCreated, "PUT", "/admin/databases?name=defaults", harmlessRecord).Body; strings.Contains(got, "Warnings") {
		t.Errorf("got %s, want no warnings", got)
	}

	const recordWithIgnoredParts = `{"Disabled":true,"Novel":1,"SqlEtls":[{"Name":"off","Disabled":true}],"Topology":{"Promotables":["B"]},
		"Settings":{"Patching.MaxStepsForScrip":"5","Cluster.OperationTimeoutInSec":"1"}}`
	got := n.Want(http.StatusCreated, "PUT", "/admin/databases?name=odd", recordWithIgnoredParts).Body
	for _, want := range []string{"property Novel", "never runs", "Promotables, Rehabs", "did you mean Patching.MaxStepsForScript?", "set it on the server"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want a warning with %q", got, want)
		}
	}

	header := n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/settings", `{"No.Such":"1"}`).Header
	if got := header.Get("Rookery-Warning"); !strings.Contains(got, "No.Such") {
		t.Errorf("Rookery-Warning = %q, want it to name No.Such", got)
	}
}

func TestPutDatabase_WarnsAboutIgnoredProperties(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	count := 0
	wantWarning := func(property, want string) {
		t.Helper()
		count++
		path := fmt.Sprint("/admin/databases?name=warned", count)
		if got := n.Want(http.StatusCreated, "PUT", path, `{"Disabled":true,`+property+`}`).Body; !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want a warning with %q", property, got, want)
		}
	}
	wantWarning(`"Studio":{"Environment":"Production"}`, "property Studio")
	wantWarning(`"unusedDatabaseIds":["RnnEpQGkj8U3HInhyWq14Q"]`, "property UnusedDatabaseIds")
	wantWarning(`"Topology":{"ReplicationFactor":3}`, "the replication factor is 1, not 3")
	wantWarning(`"Revisions":{"Collections":[]}`, "property Revisions")
	wantWarning(`"LockMode":"Unlock","lockMode":"PreventDeletesError"`, "also has LockMode")
	wantWarning(`"Revisons":{"Default":{}}`, "did you mean Revisions?")
	wantWarning(`"Revisions":{"DefaultConfig":{"Disabled":false}}`, "name it Default")
	wantWarning(`"Revisions":{"Defaulz":{}}`, "did you mean Default?")
	wantWarning(`"Revisions":{"Default":{"MinimumRevisionToKeep":2}}`, "property Revisions.Default.MinimumRevisionToKeep")
	wantWarning(`"Revisions":{"Collections":{"Users":{"Keep":2}}}`, "property Revisions.Collections.Users.Keep")
	wantWarning(`"Expiration":{"RefreshFrequencyInSec":5}`, "property Expiration.RefreshFrequencyInSec")
	wantWarning(`"ConflictSolverConfig":{"ResolveToLastest":false}`, "did you mean ResolveToLatest?")
	wantWarning(`"TimeSeries":{"Collections":{"A":{"Policies":[{"Name":"p","AggregationTime":{"Value":60,"Unit":"Second"},
		"RetentionTime":{"Value":1,"Unit":"Month"},"Keep":1}]}}}`, "property TimeSeries.Collections.A.Policies.Keep")
	wantWarning(`"Client":{"IdentityPartsSeparator":"|"}`, "Client.IdentityPartsSeparator")
	wantWarning(`"AutoIndexes":{"Auto/A":5}`, "AutoIndexes.Auto/A")
	wantWarning(`"DeletionInProgress":{"A":"HardDelete"}`, "property DeletionInProgress")
	wantWarning(`"DatabaseState":"RestoreInProgress"`, "property DatabaseState")
	wantWarning(`"TruncatedClusterTransactionIndex":7`, "property TruncatedClusterTransactionIndex")
}

// A stored record may have unsupported or invalid properties. The test creates such a record by
// proposing it directly, which bypasses validation. An update must be accepted if it leaves those
// properties as they are, and rejected if it changes one of them to another unsupported or invalid
// value. An unchanged property that the server ignores, here EtagForBackup, must not cause a
// warning either.
func TestPutDatabase_AcceptsUnchangedLegacyProperties(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const legacyRecord = `{"Disabled":true,"DataArchival":{"Disabled":false,"ArchiveFrequencyInSec":60},"Sharding":{"Shards":{"0":{}}},
		"SchemaValidation":{"Disabled":true,"ValidatorsPerCollection":{"Users":{"Schema":"{}"}}},
		"Indexes":{"Bad":{"Name":"Bad","Maps":["garbage"]},"Good":{"Name":"Good","Maps":["from d in docs.A select new { d.x }"]}},
		"Analyzers":{"a":{"Name":"a","Code":"class A {}"}},"Sorters":{"s":{"Name":"s","Code":"1"}},"EtagForBackup":7,
		"encrypted":true,"lockMode":"odd",
		"SqlEtls":[{"Name":"old"}],"QueueSinks":[{"Name":"off","Disabled":true}],"SqlConnectionStrings":{"a":"text"},
		"Revisions":{"Default":{"MinimumRevisionsToKeep":"many"}},"Settings":{"Patching.MaxStepsForScript":"many"}}`
	if _, err := n.Server.Propose(t.Context(), "", state.CreateDatabase{Name: "old", Record: []byte(legacyRecord)}); err != nil {
		t.Fatal(err)
	}
	replaceAndPut := func(from, to string, wantStatus int) {
		t.Helper()
		record := n.Want(http.StatusOK, "GET", "/admin/databases?name=old", "")
		if !strings.Contains(record.Body, from) {
			t.Fatalf("the record lacks %s: %s", from, record.Body)
		}
		changed := strings.Replace(record.Body, from, to, 1)
		got := n.Want(wantStatus, "PUT", "/admin/databases?name=old", changed, "ETag", fmt.Sprint(record.Get(t, "Etag"))).Body
		if strings.Contains(got, "EtagForBackup") {
			t.Errorf("got %s, want no warning about the stored EtagForBackup", got)
		}
	}
	replaceAndPut(`"LockMode":"Unlock"`, `"LockMode":"PreventDeletesError"`, http.StatusCreated)
	replaceAndPut(`"ArchiveFrequencyInSec":60`, `"ArchiveFrequencyInSec":60,"MaxItemsToProcess":null`, http.StatusCreated)
	replaceAndPut(`"ArchiveFrequencyInSec":60`, `"ArchiveFrequencyInSec":5`, http.StatusCreated)
	replaceAndPut(`"SchemaValidation":{"Disabled":true`, `"SchemaValidation":{"Disabled":false`, http.StatusCreated)
	replaceAndPut(`"Code":"1"`, `"Code":"1","Novel":null`, http.StatusCreated)
	replaceAndPut(`"Code":"1"`, `"Code":"2"`, http.StatusBadRequest)
	replaceAndPut(`"garbage"`, `"other garbage"`, http.StatusBadRequest)
	replaceAndPut(`["from d in docs.A select new { d.x }"]`, `[]`, http.StatusBadRequest)
	replaceAndPut(`{ d.x }`, `{ d.y }`, http.StatusCreated)
	replaceAndPut(`"Name":"off","Disabled":true`, `"Name":"off"`, http.StatusNotImplemented)
	replaceAndPut(`{"Name":"old"}`, `{"Name":"old"},{"Name":"new"}`, http.StatusNotImplemented)
}

func TestPutDatabase_AppliesPropertiesInAnyCase(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const sent = `{"databaseName":"lower","Settings":{},"settings":{"Consistency.Mode":"Strict"},"topology":[],
		"LOCKMODE":"PreventDeletesError","revisions":{"default":{"minimumRevisionsToKeep":2}},
		"client":{"identityPartsSeparator":"-"},"analyzers":{"Own":{"code":"{\"Tokenizer\":\"Standard\"}"}},
		"indexes":{"Key":{"name":"I","maps":["from d in docs.A select new { d.x }"],"fields":{"x":{"analyzer":"Own"}}}}}`
	if got := n.Want(http.StatusCreated, "PUT", "/admin/databases?name=lower", sent).Body; strings.Contains(got, "Warnings") {
		t.Errorf("got %s, want no warnings", got)
	}
	record := n.Want(http.StatusOK, "GET", "/admin/databases?name=lower", "")
	record.WantField(t, "PreventDeletesError", "LockMode")
	record.WantField(t, "Own", "Analyzers", "Own", "Name")
	record.WantField(t, "Own", "Indexes", "I", "Fields", "x", "Analyzer")
	n.Want(http.StatusOK, "GET", "/databases", "").WantField(t, "Strict", "Databases", 1, "ConsistencyMode")
	n.Want(http.StatusCreated, "PUT", "/databases/lower/docs?id=a%7C", `{"x":1,"@metadata":{"@collection":"A"}}`)
	n.Want(http.StatusOK, "GET", "/databases/lower/revisions?id=a-1", "").WantField(t, "a-1", "Results", 0, "@metadata", "@id")
}

func TestPutDatabase_AppliesTheSpellingThatHasChanged(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i, spelling := range []string{"Maps", "maps"} {
		path := fmt.Sprint("/admin/databases?name=edited", i)
		n.Want(http.StatusCreated, "PUT", path, `{"Indexes":{"I":{"name":"I","maps":["from d in docs.A select new { d.x }"]}}}`)
		record := n.Want(http.StatusOK, "GET", path, "")
		const changed = "from e in docs.A select new { e.y }"
		sent := strings.Replace(record.Body, `"`+spelling+`":["from d in docs.A select new { d.x }"]`, `"`+spelling+`":["`+changed+`"]`, 1)
		n.Want(http.StatusCreated, "PUT", path, sent, "ETag", fmt.Sprint(record.Get(t, "Etag")))
		n.Want(http.StatusOK, "GET", path, "").WantField(t, changed, "Indexes", "I", "Maps", 0)
	}
	got := n.Want(http.StatusCreated, "PUT", "/admin/databases?name=both",
		`{"Settings":{"consistency.mode":"Strict","Consistency.Mode":"Available"}}`).Body
	if !strings.Contains(got, "are one setting") {
		t.Errorf("got %s, want a warning about the two spellings", got)
	}
}
