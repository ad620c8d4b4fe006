package dump_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// clientDefaults is the JSON that an official RavenDB client sends with default options, plus the
// last three parts of the record, which older clients lack.
const clientDefaults = `{"OperateOnTypes":"Indexes,Documents,RevisionDocuments,Conflicts,DatabaseRecord,ReplicationHubCertificates,Identities,CompareExchange,Attachments,CounterGroups,Subscriptions,TimeSeries",` +
	`"OperateOnDatabaseRecordType":["Client","ConflictSolverConfig","Expiration","ExternalReplications","PeriodicBackups","RavenConnectionStrings","RavenEtls","Revisions","Settings","SqlConnectionStrings","Sorters","SqlEtls","HubPullReplications","SinkPullReplications","TimeSeries","DocumentsCompression","Analyzers","LockMode","OlapConnectionStrings","OlapEtls","ElasticSearchConnectionStrings","ElasticSearchEtls","PostgreSqlIntegration","QueueConnectionStrings","QueueEtl","IndexesHistory","Refresh","DataArchival","SchemaValidation","EmbeddingsGenerations"],` +
	`"MaxStepsForTransformScript":10000,"IncludeExpired":true,"Collections":[]}`

func TestOptions_DefaultsMatchClients(t *testing.T) {
	for _, text := range []string{clientDefaults, `{}`, `{"Collections":null,"IncludeExpired":null}`} {
		got, err := dump.ParseOptions([]byte(text))
		check(t, err)
		if diff := cmp.Diff(got, dump.DefaultOptions()); diff != "" {
			t.Errorf("%s: (-got +want)\n%s", text, diff)
		}
		if printed := string(got.AppendJSON(nil)); printed != clientDefaults {
			t.Errorf("printed\n%s, want\n%s", printed, clientDefaults)
		}
	}
}

func TestOptions_AllPropertiesRoundTrip(t *testing.T) {
	const text = `{"OperateOnTypes":"Documents,Tombstones","OperateOnDatabaseRecordType":["Client","CdcSinks"],"MaxStepsForTransformScript":5,` +
		`"IncludeExpired":false,"Collections":["Users","it\"s"],"IncludeArtificial":true,"IncludeArchived":false,"RemoveAnalyzers":true,` +
		`"SkipRevisionCreation":true,"SkipCorruptedData":true,"TransformScript":"throw 'skip'","EncryptionKey":"aGk=",` +
		`"CompressionAlgorithm":"Zstd","MaxReadOpsPerSecond":7}`
	got, err := dump.ParseOptions([]byte(text))
	check(t, err)
	want := dump.Options{
		OperateOnTypes: dump.KindsOf(dump.Tombstones, dump.Documents), OperateOnDatabaseRecordType: []string{"Client", "CdcSinks"},
		MaxStepsForTransformScript: 5, Collections: []string{"Users", `it"s`}, IncludeArtificial: true, RemoveAnalyzers: true,
		SkipRevisionCreation: true, SkipCorruptedData: true, TransformScript: "throw 'skip'", EncryptionKey: "aGk=",
		CompressionAlgorithm: dump.Zstd, MaxReadOpsPerSecond: 7,
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
	if printed := string(got.AppendJSON(nil)); printed != text {
		t.Errorf("printed\n%s, want\n%s", printed, text)
	}
}

func TestParseOptions_RejectsInvalidOptions(t *testing.T) {
	wantError := func(text, want string) {
		t.Helper()
		if _, err := dump.ParseOptions([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.100s: got %v, want %s", text, err, want)
		}
	}
	wantError(`[]`, "an object was expected")
	wantError(`{`, "line 1")
	wantError(`{"OperateOnTypes":"Documents,Docs"}`, `unknown item type "Docs"`)
	wantError(`{"OperateOnTypes":7}`, "option OperateOnTypes: an array of strings was expected, but found a number")
	wantError(`{"OperateOnDatabaseRecordType":["X"]}`, `record part "X"`)
	wantError(`{"OperateOnDatabaseRecordType":7}`, "an array of strings was expected, but found a number")
	wantError(`{"Collections":[1]}`, "but it contains a number")
	wantError(`{"IncludeExpired":"true"}`, "true or false was expected")
	wantError(`{"MaxStepsForTransformScript":-1}`, "an integer from 0")
	wantError(`{"MaxStepsForTransformScript":1.5}`, "an integer from 0")
	wantError(`{"CompressionAlgorithm":"zstd"}`, `unknown algorithm "zstd"`)
	wantError(`{"TransformScript":{}}`, "a string was expected")
	wantError(`{"TransformScript":"`+strings.Repeat("x", dump.OptionsBytesMax)+`"}`, "bytes of options")
}

func TestParseOptions_AcceptsCommaSeparatedLists(t *testing.T) {
	o, err := dump.ParseOptions([]byte(`{"OperateOnTypes":"Documents, Tombstones","OperateOnDatabaseRecordType":"Client, Settings","FileName":"x","IncludeArchived":true}`))
	check(t, err)
	if o.OperateOnTypes != dump.KindsOf(dump.Documents, dump.Tombstones) || !cmp.Equal(o.OperateOnDatabaseRecordType, []string{"Client", "Settings"}) ||
		!cmp.Equal(o.Unknown, []string{"FileName"}) {
		t.Errorf("ParseOptions() = %+v, want Documents and Tombstones, Client and Settings, and the unknown property FileName", o)
	}
}

func TestKinds_PrintAndParse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := dump.Kinds(rapid.Uint32().Draw(t, "kinds")) & dump.KindsAll
		got, err := dump.ParseKinds(want.String())
		if err != nil || got != want {
			t.Fatalf("ParseKinds(%s) = %s, %v, want the same kinds", want, got, err)
		}
	})
	if got := dump.KindsDefault.String(); !strings.Contains(clientDefaults, `"`+got+`"`) {
		t.Errorf("KindsDefault = %s, want the kinds in clientDefaults", got)
	}
	if got := dump.Kinds(0).String(); got != "None" {
		t.Errorf("Kinds(0).String() = %s, want None", got)
	}
}

func TestFilter_Keep(t *testing.T) {
	now := time.Date(2030, 1, 2, 3, 4, 5, 600, time.UTC)
	wantKeep := func(options string, kind dump.Kind, item string, want bool) {
		t.Helper()
		o, err := dump.ParseOptions([]byte(options))
		check(t, err)
		if got := o.Filter(now).Keep(kind, parse(t, item)); got != want {
			t.Errorf("%s keeps %s %s: got %t, want %t", options, kind, item, got, want)
		}
	}
	wantKeep(`{}`, dump.Documents, `{}`, true)
	wantKeep(`{}`, dump.Tombstones, `{}`, false) // not among the default kinds
	wantKeep(`{"OperateOnTypes":"Indexes"}`, dump.Documents, `{}`, false)
	wantKeep(`{"OperateOnTypes":"Indexes"}`, dump.Indexes, `{}`, true)
	// collections
	const users = `{"@metadata":{"@collection":"Users"}}`
	wantKeep(`{"Collections":["users"]}`, dump.Documents, users, true)
	wantKeep(`{"Collections":["Orders","Users"]}`, dump.RevisionDocuments, users, true)
	wantKeep(`{"Collections":["Orders"]}`, dump.Documents, users, false)
	wantKeep(`{"Collections":["Orders"]}`, dump.Documents, `{}`, false)
	wantKeep(`{"Collections":["@empty"]}`, dump.Documents, `{"@metadata":{"@collection":null}}`, true)
	wantKeep(`{"Collections":["Users"]}`, dump.CounterGroups, `{"Collection":"Users"}`, true)
	wantKeep(`{"Collections":["Users"]}`, dump.TimeSeries, `{"Collection":"Orders"}`, false)
	wantKeep(`{"Collections":["Users"]}`, dump.Indexes, `{}`, true)
	wantKeep(`{"Collections":["Users"]}`, dump.Attachments, `{}`, true)
	// expired documents
	expires := func(s string) string { return `{"@metadata":{"@expires":` + s + `}}` }
	const excludeExpired = `{"IncludeExpired":false}`
	// expires exactly now
	wantKeep(excludeExpired, dump.Documents, expires(`"2030-01-02T03:04:05.0000006Z"`), false)
	wantKeep(excludeExpired, dump.Documents, expires(`"2030-01-02T03:04:05.0000007Z"`), true)
	wantKeep(excludeExpired, dump.Documents, expires(`"2030-01-02"`), false) // midnight
	wantKeep(excludeExpired, dump.Documents, expires(`"2030-01-03"`), true)
	wantKeep(excludeExpired, dump.Documents, expires(`"2030-01-02T04:04:05+02:00"`), false)
	wantKeep(excludeExpired, dump.Documents, expires(`"2030-01-02T03:04:05.0000006"`), false)
	wantKeep(excludeExpired, dump.Documents, expires(`"soon"`), true)
	wantKeep(excludeExpired, dump.Documents, expires(`7`), true)
	wantKeep(excludeExpired, dump.Documents, `{}`, true)
	wantKeep(excludeExpired, dump.RevisionDocuments, expires(`"2020-01-02T03:04:05Z"`), true)
	wantKeep(`{}`, dump.Documents, expires(`"2020-01-02T03:04:05Z"`), true)
	// flags
	wantKeep(`{}`, dump.Documents, `{"@metadata":{"@flags":"HasRevisions, Artificial"}}`, false)
	wantKeep(`{"IncludeArtificial":true}`, dump.Documents, `{"@metadata":{"@flags":"HasRevisions, Artificial"}}`, true)
	wantKeep(`{}`, dump.Documents, `{"@metadata":{"@flags":"NotArtificial"}}`, true)
	wantKeep(`{"IncludeArchived":false}`, dump.Documents, `{"@metadata":{"@flags":"Archived"}}`, false)
	wantKeep(`{}`, dump.Documents, `{"@metadata":{"@flags":"Archived"}}`, true)
}

func TestRemoveAnalyzers(t *testing.T) {
	wantResult := func(def, want string) {
		t.Helper()
		got, err := dump.RemoveAnalyzers(parse(t, def))
		if err != nil || string(got.Text()) != want {
			t.Errorf("%s: got %s and %v, want %s", def, got.Text(), err, want)
		}
	}
	wantResult(`{"Name":"i"}`, `{"Name":"i"}`)
	wantResult(`{"Fields":null}`, `{"Fields":null}`)
	wantResult(`{"Fields":{"a":{"Analyzer":"X","Storage":"Yes"},"b.c":{"Storage":"No"},"d":{"Analyzer":"Y"}}}`,
		`{"Fields":{"a":{"Storage":"Yes"},"b.c":{"Storage":"No"},"d":{}}}`)
}

func TestParseOptions_AcceptsSpellingsOfAllClients(t *testing.T) {
	f := func(text string, kinds dump.Kinds, parts ...string) {
		t.Helper()
		o, err := dump.ParseOptions([]byte(text))
		if err != nil || o.OperateOnTypes != kinds || !cmp.Equal(o.OperateOnDatabaseRecordType, parts) {
			t.Errorf("ParseOptions(%s) = %v, %q, %v; want %v, %q", text, o.OperateOnTypes, o.OperateOnDatabaseRecordType, err, kinds, parts)
		}
	}
	f(`{"OperateOnDatabaseRecordType":"QueueEtls, PostgreSQLIntegration"}`, dump.KindsDefault, "QueueEtl", "PostgreSqlIntegration")
	f(`{"OperateOnDatabaseRecordTypes":["SnowflakeEtls"]}`, dump.KindsDefault, "SnowflakeEtls")
	f(`{"OperateOnDatabaseRecordType":"","OperateOnTypes":["Documents"]}`, dump.KindsOf(dump.Documents))
}
