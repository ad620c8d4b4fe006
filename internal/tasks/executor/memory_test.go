package executor_test

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/jsonpatch"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// newSmallBudget returns a budget that allows an account 1.3 MiB, and a context with such an account.
func newSmallBudget(t *testing.T) (*memory.Budget, context.Context) {
	t.Helper()
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 2 << 20, Spill: spill.NewDir(memfs.New(memfs.WithoutCrashTracking()), "tmp")})
	t.Cleanup(func() {
		if s := budget.Stats(); len(s.Holders) > 0 || s.SpilledBytes > 0 {
			t.Errorf("left at the end: %+v, and %d bytes of files", s.Holders, s.SpilledBytes)
		}
	})
	return budget, memory.NewContext(t.Context(), budget.Open(memory.Holder{}))
}

type outputBuffer struct{ bytes.Buffer }

func (b *outputBuffer) FlushSliceIfFull(text []byte) ([]byte, error) {
	b.Write(text)
	return text[:0], nil
}

// queryText returns the rows and the highlights of a query.
func (n *node) queryText(ctx context.Context, text string, params jsondoc.Doc) (string, error) {
	request := executor.NewRequest(text, params)
	request.Freshness = executor.Freshness{Wait: true, Timeout: time.Minute}
	q, err := n.Query(ctx, n.source(), request)
	if err != nil {
		return "", err
	}
	var out outputBuffer
	var rest []byte
	err = q.Run(ctx, func(result *query.Result) (err error) {
		result.Output = &out
		for row, err := range result.Rows() {
			if err == nil {
				rest, err = result.AppendRow(rest, &row)
			}
			if err != nil {
				return err
			}
		}
		rest, err = result.AppendSearchExtras(rest)
		return err
	})
	return out.String() + string(rest), err
}

func isMemoryLimit(err error) bool { return memory.IsRefusal(err) && !memory.IsBusy(err) }

func TestQuery_StaysWithinAccount(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	for i := range 50 {
		n.put(fmt.Sprint("posts/", i), fmt.Sprintf(`{"N":%d,"Title":"a word","Text":"%d%s","@metadata":{"@collection":"Posts"}}`, i, i, strings.Repeat("x", 30_000)))
	}
	var ids strings.Builder
	for i := range 30_000 {
		fmt.Fprintf(&ids, `"posts/%d",`, i)
	}
	list := ids.String() + `""`
	n.put("lists/1", `{"IDs":[`+list+`],"@metadata":{"@collection":"Lists"}}`)
	params := n.parse(`{"ids":[` + list + `],"tags":{"PreTags":["` + strings.Repeat("<", 30_000) + `"],"PostTags":[">"]}}`)
	_, ctx := newSmallBudget(t)

	for _, text := range []string{
		"from Posts select facet(Text)",
		"from Posts select facet(Text, sum(N))",
		"from Posts as p load p.Other as o order by o.N, p.Text desc select p.N",
		"from Posts where search(Title, 'word') select N include highlight(Title, 20, 1, $tags)",
		"from Posts where id() in (" + list[:strings.Index(list, `,"posts/50"`)] + ") select N",
	} {
		want, err := n.queryText(t.Context(), text, params)
		n.must(err)
		if got, err := n.queryText(ctx, text, params); got != want || err != nil {
			t.Errorf("%.80s: got %d bytes and %v, want the %d bytes of a run without a limit", text, len(got), err, len(want))
		}
	}
	for _, text := range []string{
		"from Posts where N in ($ids)",
		"from Posts where N in (" + list + ")",
		"from Posts as p group by p.Text where p.N = p.N select count()",
		"from Lists include IDs",
		"from Lists as l load l.IDs as p[] select p.N",
		"from Lists select IDs as a, IDs as b, IDs as c",
		"from Lists as l select { Text: 'x'.repeat(1e6) }",
	} {
		if _, err := n.queryText(ctx, text, params); !isMemoryLimit(err) {
			t.Errorf("%.80s: got %v, want a *memory.LimitError", text, err)
		}
	}
}

func TestQuery_OmitsHintsWithoutMemory(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.put("posts/small", `{"Title":"small","Rare":1,"@metadata":{"@collection":"Posts"}}`)
	n.put("posts/large", `{"Title":"large","Text":"`+strings.Repeat("x", 1<<20)+`","@metadata":{"@collection":"Posts"}}`)
	_, ctx := newSmallBudget(t)
	account := memory.FromContext(ctx)
	account.ForceGrow(account.BytesMax() * 2 / 3) // The rest is too little for the large document.
	defer account.Close()

	for _, text := range []string{"from Posts where id() = 'posts/small' select Title", "from Posts where Rare = 1"} {
		if got, err := n.queryText(ctx, text, nil); err != nil || !strings.HasPrefix(got, `{"Title":"small"`) {
			t.Errorf("%s: got %s and %v, want the small document", text, got, err)
		}
	}
	u, err := n.Update(ctx, n.source(), executor.NewRequest("from Posts where id() = 'posts/small' and Rare = 1 and Titel = null update { this.N = 1 }", nil))
	n.must(err)
	if _, err := u.Run(ctx, ignoreProgress); !memory.IsRefusal(err) {
		t.Errorf("an update returned %v, want a refusal, because it has not checked its fields", err)
	}
}

func TestPatch_StaysWithinAccount(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putShops()
	_, ctx := newSmallBudget(t)
	var copies []string
	for i := range 16 {
		copies = append(copies, fmt.Sprintf(`{"op":"copy","from":"","path":"/%d"}`, i))
	}
	operations, err := jsonpatch.Parse(n.parse("[" + strings.Join(copies, ",") + "]").Root())
	n.must(err)
	newPatch := func(c patch.Change) database.Command {
		return &database.Patch{In: patch.Request{ID: "shops/1", Change: c}}
	}
	args := n.parse(`{"x":"` + strings.Repeat("x", 200_000) + `"}`)
	var batch database.Batch
	for _, name := range "abc" {
		batch.Commands = append(batch.Commands, newPatch(patch.Change{Script: "put('" + string(name) + "', args)", Args: args}))
	}
	for name, cmd := range map[string]database.Command{
		"JSON Patch": newPatch(patch.Change{Operations: operations}),
		"script":     newPatch(patch.Change{Script: "this.Text = 'x'.repeat(1e6)"}),
		"fast path":  newPatch(patch.Change{Script: "this.a = args.x; this.b = args.x; this.c = args.x", Args: args}),
		"batch":      &batch,
	} {
		if err := n.db.Do(ctx, cmd); !isMemoryLimit(err) {
			t.Errorf("%s: got %v, want a *memory.LimitError", name, err)
		}
	}
}

// A script that lacks memory is stopped, and runs again when there is some.
func TestScripts_WaitForMemory(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putShops()
	budget, ctx := newSmallBudget(t)
	runContended := func(run func() error) {
		t.Helper()
		other := budget.Open(memory.Holder{})
		other.ForceGrow(other.BytesMax())
		done := make(chan error, 1)
		go func() { done <- run() }()
		for budget.Stats().Waiting == 0 && len(done) == 0 {
			runtime.Gosched()
		}
		if len(done) > 0 {
			t.Error("the script did not wait")
		}
		other.Close()
		n.must(<-done)
	}
	runContended(func() error {
		_, err := n.queryText(ctx, "from Shops as s select { Text: 'x'.repeat(2e5) }", nil)
		return err
	})
	u, err := n.Update(ctx, n.source(), executor.NewRequest("from Shops update { this.Size++; this.Text = 'x'.repeat(2e5) }", nil))
	n.must(err)
	runContended(func() error {
		_, err := u.Run(ctx, ignoreProgress) // The three patches do not fit in one transaction.
		return err
	})
	if got, err := n.queryText(ctx, "from Shops select sum(Size)", nil); !strings.HasPrefix(got, `{"Size":52,`) {
		t.Errorf("got %s and %v, want a sum of 52: each shop is patched once", got, err)
	}
}
