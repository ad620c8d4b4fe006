package version_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
)

const databaseID = "0123456789012345678901"

var groupConfig = docpolicy.Config{HasOtherReplicas: true, StoresOrigins: true}

func headOf(v version.Version) version.Head {
	if v.Deleted {
		return version.Head{State: version.Tombstone, Version: v}
	}
	return version.Head{State: version.Live, Version: v}
}

func parseVector(t *testing.T, text []byte) changevector.Vector {
	t.Helper()
	vector, err := changevector.Parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	return vector
}

// deliver returns the head after v has arrived from another replica.
func deliver(t *testing.T, head version.Head, v version.Version) version.Head {
	t.Helper()
	v.Flags = v.Flags.WithHistory(false)
	var c version.Change
	version.Resolve(&c, &head, &version.Incoming{Version: v, ParsedVector: parseVector(t, v.Vector)}, &groupConfig)
	if c.Action == version.Skip {
		return head
	}
	return headOf(c.Version)
}

// describe returns what a client can read of a head, apart from the flag that its revisions add.
func describe(head version.Head) string {
	if head.Deleted {
		return fmt.Sprintf("deleted %s %d", head.Vector, head.Ticks)
	}
	return fmt.Sprintf("%s %s %d [%v] %s", head.ID, head.Vector, head.Ticks, head.Flags.WithHistory(false), head.Body.Text())
}

// randomRequest returns a write that is valid on head. Few bodies and times make ties frequent.
func randomRequest(t *testing.T, r *rand.Rand, head *version.Head) *version.Request {
	t.Helper()
	sources := []version.Source{version.User, version.User, version.Import, version.Revert, version.ClusterWide}
	collection := []string{"a", "b"}[r.IntN(2)]
	if head.State == version.Live {
		sources = append(sources, version.Job, version.Archival, version.Extension, version.ForcedRevision)
		collection = string(head.Collection)
	}
	req := &version.Request{
		Source: sources[r.IntN(len(sources))], ID: []string{"id", "ID"}[r.IntN(2)], Now: 1000 + 100*r.Int64N(4),
		Collection: []byte(collection), CollectionKey: docrow.KeyPrefix(collection), Stripper: new(version.Stripper),
	}
	body, err := jsondoc.Parse(fmt.Appendf(nil, `{"n":%d,"@metadata":{"@collection":%q}}`, r.IntN(2), collection))
	if err == nil {
		req.Input, err = version.ParseInput(req.ID, body)
	}
	if err != nil {
		t.Fatal(err)
	}
	switch req.Source {
	case version.Extension, version.ForcedRevision:
		req.Operation = version.KeepBody
	case version.Import:
		req.At = docrow.TicksToTime(500)
	case version.User, version.Job, version.ClusterWide:
		if head.State == version.Live && r.IntN(3) == 0 {
			req.Operation = version.Delete
		}
	}
	return req
}

// randomHistory returns the versions that three replicas write while they receive some of the others.
func randomHistory(t *testing.T, r *rand.Rand) (history []version.Version) {
	t.Helper()
	heads := make([]version.Head, 3)
	for n := range 2 + r.Int64N(4) {
		node := r.IntN(len(heads))
		head := &heads[node]
		for _, v := range history {
			if r.IntN(3) == 0 {
				*head = deliver(t, *head, v)
			}
		}
		var c version.Change
		if err := version.Next(&c, head, randomRequest(t, r, head), &groupConfig); err != nil {
			t.Fatal(err)
		}
		tag := changevector.RaftTag
		if c.IsLocalWrite {
			tag = "ABC"[node : node+1]
		}
		c.SetVector(parseVector(t, c.Vector).With(tag, n+1, databaseID).AppendText(nil))
		*head = headOf(c.Version)
		history = append(history, c.Version)
	}
	return history
}

// After each version, the replica receives a duplicate, and sometimes the merge of two versions.
func TestResolve_GivesTheSameHeadInEveryOrder(t *testing.T) {
	t.Parallel()
	histories := uint64(10_000)
	if testing.Short() {
		histories = 300
	}
	for seed := range histories {
		r := rand.New(rand.NewPCG(seed, 0))
		history := randomHistory(t, r)
		results := map[string]bool{}
		var permute func(head version.Head, delivered int)
		permute = func(head version.Head, delivered int) {
			if delivered == len(history) {
				results[describe(head)] = true
			}
			for i := delivered; i < len(history); i++ {
				history[delivered], history[i] = history[i], history[delivered]
				v := history[delivered]
				if r.IntN(4) == 0 {
					v = deliver(t, headOf(v), history[r.IntN(delivered+1)]).Version
				}
				permute(deliver(t, deliver(t, head, v), history[r.IntN(delivered+1)]), delivered+1)
				history[delivered], history[i] = history[i], history[delivered]
			}
		}
		permute(version.Head{}, 0)
		if len(results) != 1 {
			for _, v := range history {
				t.Log(describe(headOf(v)), v.Origin)
			}
			t.Fatalf("seed %d: the heads differ:\n%s", seed, strings.Join(slices.Sorted(maps.Keys(results)), "\n"))
		}
	}
}

// In a strict database, a retention record must be part of a write set.
func TestResolve_LeavesRetentionToTheLogOfStrictDatabase(t *testing.T) {
	t.Parallel()
	newVersion := func(tag string) version.Version {
		body, err := jsondoc.Parse(fmt.Appendf(nil, `{"node":%q}`, tag))
		if err != nil {
			t.Fatal(err)
		}
		return version.Version{ID: "id", Vector: []byte(tag + ":1-" + databaseID), CollectionKey: docrow.KeyPrefix("a"), Body: body}
	}
	for _, isStrict := range []bool{false, true} {
		cfg, head, v := groupConfig, headOf(newVersion("A")), newVersion("B")
		cfg.IsStrict, cfg.ReplicatesRetention = isStrict, true
		var c version.Change
		version.Resolve(&c, &head, &version.Incoming{Version: v, ParsedVector: parseVector(t, v.Vector)}, &cfg)
		if len(c.Losers) != 1 || c.Retention.HasLimits() == isStrict {
			t.Errorf("strict %t: got %d conflict revisions and the retention %+v", isStrict, len(c.Losers), c.Retention)
		}
	}
}
