//go:build operations && unix

package operations_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
)

// matchCommand runs rookery, and returns an error unless its output matches the pattern.
func matchCommand(t *testing.T, pattern string, args ...string) error {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), rookeryBinary(), args...).CombinedOutput()
	if !regexp.MustCompile(pattern).Match(out) {
		return fmt.Errorf("rookery %s printed %s(%s), want %s", args, out, fmt.Sprint(err), pattern)
	}
	t.Logf("rookery %s:\n%.900s", args, out)
	return nil
}

func TestDoctor_ExaminesFrozenDeadAndRestartedNode(t *testing.T) {
	c := nodes.Start(t, nodes.Options{Binary: rookeryBinary()})
	for i := range 9 {
		record := nodes.Object{"DatabaseName": fmt.Sprint("db", i)}
		if err := c.Do(t.Context(), 0, fmt.Sprint("PUT /admin/databases?replicationFactor=3&name=db", i), record, nil); err != nil {
			t.Fatal(err)
		}
	}
	url, file := c.PublicURLs()[0], filepath.Join(t.TempDir(), "debug.zip")
	examine := func(pattern string) {
		t.Helper()
		c.WaitUntil("the doctor names the fault", func() error {
			start := time.Now()
			if err := matchCommand(t, "saved", "debug-package", "--cluster", url, file); err != nil {
				t.Fatal(err)
			}
			t.Logf("the package took %v", time.Since(start))
			if info, err := os.Stat(file); err != nil || info.Size() > 5e6 {
				t.Fatalf("package: %v, %v, want at most 5 MB", info, err)
			}
			return matchCommand(t, pattern, "doctor", file)
		})
	}
	examine("metrics of A, B, C ")
	c.Signal(2, syscall.SIGSTOP)
	examine("(?s)^warning NodeDown node=C .*no response in time")
	c.Kill(2)
	examine("^warning NodeDown node=C ")
	dataDir := strings.TrimPrefix(c.Settings(2)[0], "--DataDir=")
	if err := matchCommand(t, "(?s)not shut down cleanly.*MiB used", "doctor", dataDir); err != nil {
		t.Error(err)
	}
	for range 3 {
		c.Kill(2)
		c.Restart(2)
		examine("metrics of A, B, C ")
	}
	c.WaitUntil("NodeDown has passed", func() error {
		return matchCommand(t, `^warning CrashLoop node=C .*MiB used(?s:.*)NodeDown node=C \S+ until=`, "doctor", url)
	})
}

func TestDoctor_ExaminesNodeWhoseDiskHangs(t *testing.T) {
	c := nodes.Start(t, nodes.Options{})
	leader := c.Leader()
	heal := c.StallDisk(leader)
	done := make(chan error)
	go func() { done <- c.Do(t.Context(), leader, "PUT docs?id=a", nodes.Object{}, nil) }()
	c.WaitUntil("the doctor names the disk", func() error {
		return matchCommand(t, "^critical DiskHangs node="+nodes.Tag(leader), "doctor", c.PublicURLs()[leader])
	})
	heal()
	<-done //nolint:errcheck // The fault may make the request fail.
}

func TestNodeTop_ShowsRunningWork(t *testing.T) {
	c := nodes.Start(t, nodes.Options{Binary: rookeryBinary(), Replicas: 1, Settings: []string{
		"--Patching.MaxStepsForScript=1000000000", "--Patching.MaxTimeForScriptInMs=30000",
	}})
	send := func(request string, body nodes.Object) {
		t.Helper()
		if err := c.Do(t.Context(), 0, request, body, nil); err != nil {
			t.Fatal(err)
		}
	}
	var puts []nodes.Object
	for i := range 2000 {
		puts = append(puts, nodes.Put(fmt.Sprint(i), nodes.Object{"@metadata": nodes.Object{"@collection": "Orders"}}))
	}
	send("POST bulk_docs", nodes.Batch(puts...))
	const loop = "{ for (;;) {} }"
	send("PUT admin/indexes", nodes.Object{"Indexes": []nodes.Object{
		{"Name": "Costly", "Maps": []string{"map('Orders', o => ({ A: 'ab'.repeat(1e5).split('').sort().length }))"}},
	}})
	send("PATCH queries", nodes.Object{"Query": nodes.Object{"Query": "from Orders update " + loop}})
	done := make(chan error)
	go func() {
		query := nodes.Object{"Query": "declare function f(o) " + loop + " from Orders as o select f(o)"}
		done <- c.Do(t.Context(), 0, "POST queries", query, nil)
	}()
	for _, row := range []string{`index\W+db\W+Costly`, `query\W+db\W.*from Orders`, `operation\W+db\W+\w+ \d+`} {
		c.WaitUntil("top lists "+row, func() error {
			return matchCommand(t, row, "node", "top", c.PublicURLs()[0], "--seconds=1", "-o", "table")
		})
	}
	c.Kill(0)
	<-done //nolint:errcheck // The fault may make the request fail.
}
