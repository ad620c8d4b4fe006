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
	f := func(record string, status int, want string) {
		t.Helper()
		if got := n.Want(status, "PUT", "/admin/databases?name=refused", record).Body; !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q", record, got, want)
		}
	}
	f(`{"Sharding":{"Shards":{"0":{},"1":{}}}}`, http.StatusNotImplemented, "sharding")
	f(`{"sharding":{"shards":{"0":{}}}}`, http.StatusNotImplemented, "sharding")
	f(`{"SchemaValidation":{"ValidatorsPerCollection":{"Users":{"Schema":"{}"}}}}`, http.StatusNotImplemented, "schema validation")
	f(`{"DataArchival":{"Disabled":false}}`, http.StatusNotImplemented, "data archival")
	f(`{"AiAgents":[{"Name":"a"}]}`, http.StatusNotImplemented, "AI agents")
	f(`{"Studio":{"Environment":"None","DisableAutoIndexCreation":true}}`, http.StatusNotImplemented, "Studio")
	f(`{"PeriodicBackups":[{"FullBackupFrequency":"0 2 * * *"}]}`, http.StatusNotImplemented, "admin/periodic-backup")
	for _, kind := range state.OngoingKinds {
		f(fmt.Sprintf(`{%q:[{"Name":"task"}]}`, kind.Member), http.StatusNotImplemented, "create the task with")
	}
	f(`{"encrypted":true}`, http.StatusBadRequest, "spell it Encrypted")
	f(`{"Revisions":{"Default":{"MinimumRevisionsToKeep":"many"}}}`, http.StatusBadRequest, "Revisions")
	f(`{"Settings":{"Patching.MaxStepsForScript":"many"}}`, http.StatusBadRequest, "Patching.MaxStepsForScript")
	f(`{"SqlConnectionStrings":{"dw":"text"}}`, http.StatusBadRequest, "dw")
	f(`{"Indexes":{"I":{"Name":"I","Maps":["garbage"]}}}`, http.StatusBadRequest, "Indexes.I")
	f(`{"Indexes":{"J":{"Name":"K","Maps":["from d in docs.A select new { d.x }"]}}}`, http.StatusBadRequest, "Indexes.J")
	f(`{"Indexes":{"I":{"Name":"I","Maps":["from d in docs.A select new { d.x }"],"Fields":{"x":{"Analyzer":"None"}}}}}`,
		http.StatusBadRequest, "Cannot find analyzer")
	f(`{"Indexes":[{"Name":"I"}]}`, http.StatusBadRequest, "Indexes")
	f(`{"Analyzers":{"a":{"Name":"a","Code":"class X {}"}}}`, http.StatusBadRequest, "Analyzers.a")
	f(`{"Sorters":{"s":{"Name":"s","Code":"s =>"}}}`, http.StatusBadRequest, "Sorters.s")
	f(`{"Topology":{"ReplicationFactor":3}}`, http.StatusBadRequest, "the cluster has 1")
	n.Want(http.StatusNotFound, "GET", "/admin/databases?name=refused", "")
}

func TestPutDatabase_AcceptsDefaultsAndWarns(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const defaults = `{"Disabled":true,"Sharding":{"Shards":{},"BucketRanges":[]},"SchemaValidation":{"Disabled":false,"ValidatorsPerCollection":{}},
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
	if got := n.Want(http.StatusCreated, "PUT", "/admin/databases?name=defaults", defaults).Body; strings.Contains(got, "Warnings") {
		t.Errorf("got %s, want no warnings", got)
	}

	const odd = `{"Disabled":true,"Novel":1,"SqlEtls":[{"Name":"off","Disabled":true}],"Topology":{"Promotables":["B"]},
		"Settings":{"Patching.MaxStepsForScrip":"5","Cluster.OperationTimeoutInSec":"1"}}`
	got := n.Want(http.StatusCreated, "PUT", "/admin/databases?name=odd", odd).Body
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
	f := func(property, want string) {
		t.Helper()
		count++
		path := fmt.Sprint("/admin/databases?name=warned", count)
		if got := n.Want(http.StatusCreated, "PUT", path, `{"Disabled":true,`+property+`}`).Body; !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want a warning with %q", property, got, want)
		}
	}
	f(`"Revisons":{"Default":{}}`, "did you mean Revisions?")
	f(`"Revisions":{"DefaultConfig":{"Disabled":false}}`, "name it Default")
	f(`"Revisions":{"Defaulz":{}}`, "did you mean Default?")
	f(`"Revisions":{"Default":{"MinimumRevisionToKeep":2}}`, "property Revisions.Default.MinimumRevisionToKeep")
	f(`"Revisions":{"Collections":{"Users":{"Keep":2}}}`, "property Revisions.Collections.Users.Keep")
	f(`"Expiration":{"RefreshFrequencyInSec":5}`, "property Expiration.RefreshFrequencyInSec")
	f(`"ConflictSolverConfig":{"ResolveToLastest":false}`, "did you mean ResolveToLatest?")
	f(`"TimeSeries":{"Collections":{"A":{"Policies":[{"Name":"p","AggregationTime":{"Value":60,"Unit":"Second"},
		"RetentionTime":{"Value":1,"Unit":"Month"},"Keep":1}]}}}`, "property TimeSeries.Collections.A.Policies.Keep")
	f(`"Client":{"IdentityPartsSeparator":"|"}`, "Client.IdentityPartsSeparator")
	f(`"AutoIndexes":{"Auto/A":5}`, "AutoIndexes.Auto/A")
	f(`"DeletionInProgress":{"A":"HardDelete"}`, "property DeletionInProgress")
	f(`"DatabaseState":"RestoreInProgress"`, "property DatabaseState")
	f(`"TruncatedClusterTransactionIndex":7`, "property TruncatedClusterTransactionIndex")
}

func TestPutDatabase_AcceptsUnchangedLegacyProperties(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const old = `{"Disabled":true,"DataArchival":{"Disabled":false,"ArchiveFrequencyInSec":60},"Sharding":{"Shards":{"0":{}}},
		"SchemaValidation":{"Disabled":true,"ValidatorsPerCollection":{"Users":{"Schema":"{}"}}},
		"Indexes":{"Bad":{"Name":"Bad","Maps":["garbage"]},"Good":{"Name":"Good","Maps":["from d in docs.A select new { d.x }"]}},
		"Analyzers":{"a":{"Name":"a","Code":"class A {}"}},"Sorters":{"s":{"Name":"s","Code":"1"}},"EtagForBackup":7,
		"SqlEtls":[{"Name":"old"}],"QueueSinks":[{"Name":"off","Disabled":true}],"SqlConnectionStrings":{"a":"text"},
		"Revisions":{"Default":{"MinimumRevisionsToKeep":"many"}},"Settings":{"Patching.MaxStepsForScript":"many"}}`
	if _, err := n.Server.Propose(t.Context(), "", state.CreateDatabase{Name: "old", Record: []byte(old)}); err != nil {
		t.Fatal(err)
	}
	f := func(from, to string, status int) {
		t.Helper()
		record := n.Want(http.StatusOK, "GET", "/admin/databases?name=old", "")
		if !strings.Contains(record.Body, from) {
			t.Fatalf("the record lacks %s: %s", from, record.Body)
		}
		changed := strings.Replace(record.Body, from, to, 1)
		got := n.Want(status, "PUT", "/admin/databases?name=old", changed, "ETag", fmt.Sprint(record.Get(t, "Etag"))).Body
		if strings.Contains(got, "EtagForBackup") {
			t.Errorf("got %s, want no warning about the stored EtagForBackup", got)
		}
	}
	f(`"LockMode":"Unlock"`, `"LockMode":"PreventDeletesError"`, http.StatusCreated)
	f(`"ArchiveFrequencyInSec":60`, `"ArchiveFrequencyInSec":60,"MaxItemsToProcess":null`, http.StatusCreated)
	f(`"ArchiveFrequencyInSec":60`, `"ArchiveFrequencyInSec":5`, http.StatusNotImplemented)
	f(`"SchemaValidation":{"Disabled":true`, `"SchemaValidation":{"Disabled":false`, http.StatusNotImplemented)
	f(`"Code":"1"`, `"Code":"1","Novel":null`, http.StatusCreated)
	f(`"Code":"1"`, `"Code":"2"`, http.StatusBadRequest)
	f(`"garbage"`, `"other garbage"`, http.StatusBadRequest)
	f(`["from d in docs.A select new { d.x }"]`, `[]`, http.StatusBadRequest)
	f(`{ d.x }`, `{ d.y }`, http.StatusCreated)
	f(`"Name":"off","Disabled":true`, `"Name":"off"`, http.StatusNotImplemented)
	f(`{"Name":"old"}`, `{"Name":"old"},{"Name":"new"}`, http.StatusNotImplemented)
}
