package quarantine_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

// A node is restarted by opening another Registry on the same files.
type node struct {
	*quarantine.Registry
	fs     *memfs.FS
	now    time.Time
	bootID string
}

func newNode() *node { return &node{fs: memfs.New(), now: time.Unix(1_700_000_000, 0)} }

func (n *node) start(isAfterCrash bool) {
	n.Registry = quarantine.Open(quarantine.Options{
		FS: n.fs, Path: "quarantine", Now: func() time.Time { return n.now }, Logger: slog.New(slog.DiscardHandler),
		IsAfterCrash: isAfterCrash, BootID: n.bootID,
	})
}

// begin calls Begin each second for up to the given time, until the item is not postponed.
func (n *node) begin(g *quarantine.Guard, item quarantine.Item, limit time.Duration) error {
	for end := n.now.Add(limit); ; n.now = n.now.Add(time.Second) {
		if err := g.Begin(item); !errors.Is(err, quarantine.ErrPostponed) || !n.now.Before(end) {
			return err
		}
	}
}

func item(i int) quarantine.Item {
	return quarantine.Item{ID: fmt.Sprint("secret/", i), Version: int64(i)}
}

func TestGuard_FindsItemThatCrashesItsBatch(t *testing.T) {
	for _, isEncrypted := range []bool{false, true} {
		n, work := newNode(), quarantine.Work{Name: "index", IsEncrypted: isEncrypted}
		n.start(false)
		crashes := 0
		for next := 1; next < 100 && crashes < 10; {
			g, end, isFatal := n.Guard(work), next, false
			for isAlone := false; end < 100 && !isAlone; end++ {
				if isAlone = g.MustIsolate(item(end)); isAlone && end > next {
					break
				}
				if n.begin(g, item(end), time.Hour) == nil && end == 42 {
					isFatal = true
				}
			}
			if isFatal {
				crashes++
				n.start(true)
				continue
			}
			g.Done()
			next = end
		}

		n.Close()
		n.start(false)
		want := quarantine.Entry{Work: work, Item: item(42)}
		if isEncrypted {
			want.Item.ID = ""
		}
		if got := n.List(); crashes != 6 || !slices.Equal(got, []quarantine.Entry{want}) {
			t.Fatalf("after %d crashes, quarantined = %v, want %v after 6", crashes, got, want)
		}
		if text, _ := vfs.ReadFile(n.fs, "quarantine"); bytes.Contains(text, []byte("secret")) == isEncrypted {
			t.Errorf("with encryption = %t, the file has %s", isEncrypted, text)
		}
		if err := n.Guard(work).Begin(item(42)); !errors.Is(err, quarantine.ErrQuarantined) {
			t.Errorf("Begin after a clean restart = %v", err)
		}
		n.Guard(work).Release()
		if err := n.Guard(work).Begin(item(42)); err != nil {
			t.Errorf("Begin after Release = %v", err)
		}
	}
}

func TestGuard_SparesSlowItem(t *testing.T) {
	f := func(name string, run func(n *node, slow *quarantine.Guard)) {
		t.Helper()
		n, work := newNode(), quarantine.Work{Name: "slow"}
		for i := 0; i < 20 && len(n.List()) == 0; i++ {
			n.start(true)
			run(n, n.Guard(work))
		}
		if err := n.begin(n.Guard(work), item(1), time.Hour); err != nil {
			t.Errorf("%s: Begin = %v", name, err)
		}
	}
	f("regular kills", func(n *node, slow *quarantine.Guard) {
		killAt := n.now.Add(30 * time.Second)
		_ = n.begin(slow, item(1), 30*time.Second)
		n.now = killAt
	})
	f("power cuts", func(n *node, slow *quarantine.Guard) {
		_ = n.begin(slow, item(1), time.Hour)
		n.bootID += "x"
	})
	f("other work crashes", func(n *node, slow *quarantine.Guard) {
		_ = n.begin(n.Guard(quarantine.Work{Name: "other"}), item(2), time.Hour)
		_ = slow.Begin(item(1))
	})
}

func TestGuard_ResumesWorkOnNodeThatKeepsBeingKilled(t *testing.T) {
	n, work := newNode(), quarantine.Work{Name: "cleanup"}
	const uptime = 5 * time.Second
	for range 2 { // Two kills happen to hit a harmless item.
		n.start(true)
		if err := n.Guard(work).Begin(item(1)); err != nil {
			t.Fatal(err)
		}
		n.now = n.now.Add(uptime)
	}
	n.start(true)
	if err := n.begin(n.Guard(work), item(1), uptime); !errors.Is(err, quarantine.ErrPostponed) {
		t.Fatalf("Begin after two crashes on the item = %v, want ErrPostponed", err)
	}
	n.start(true)
	if err := n.Guard(work).Begin(item(1)); err != nil {
		t.Errorf("Begin after a crash without the item = %v, want another try", err)
	}
}

func TestGuard_FindsFatalItemsOfTwoTasks(t *testing.T) {
	n := newNode()
	works := []quarantine.Work{{Name: "first"}, {Name: "second"}}
	for crashes := 0; len(n.List()) < len(works); crashes++ {
		if crashes == 20 {
			t.Fatalf("after %d crashes, quarantined = %v, want both items", crashes, n.List())
		}
		n.start(true)
		isFatal := func(w quarantine.Work) bool { return n.Guard(w).Begin(item(1)) == nil }
		for end := n.now.Add(time.Hour); !slices.ContainsFunc(works, isFatal) && n.now.Before(end); {
			n.now = n.now.Add(time.Second)
		}
	}
}

func TestGuard_WritesOnlySoonAfterCrash(t *testing.T) {
	n := newNode()
	if n.start(false); n.Guard(quarantine.Work{}) != nil || len(n.fs.Files()) > 0 {
		t.Errorf("a clean start has a Guard, or the files %v", n.fs.Files())
	}
	n.start(true)
	g := n.Guard(quarantine.Work{})
	_ = g.Begin(item(1))
	g.Done()
	n.now = n.now.Add(time.Minute)
	before := n.fs.OpCount()
	_ = g.Begin(item(2))
	if g.Done(); n.fs.OpCount() != before {
		t.Error("the Guard still writes after a minute")
	}
}
