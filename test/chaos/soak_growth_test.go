//go:build operations && linux

package chaos_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
)

const (
	// roundsMin is the number of rounds below which growth cannot be distinguished from warm-up.
	roundsMin = 9
	// growthFactorMax is the growth that is tolerated in addition to the slack of a resource.
	growthFactorMax = 1.1
	// logBytesPerRoundMax limits the log of one node. It allows some lines for each fault, but not a
	// line for each request.
	logBytesPerRoundMax = 64 << 10
	// journalBytesMax limits the journals of one storage environment. Journal files double in size
	// up to 16 MiB, which is slow at a low rate, so they have a limit in place of a trend.
	journalBytesMax = 128 << 20
)

// usage holds the resources that are in use after a round.
type usage struct {
	memoryBytes  int64 // the survivor's resident memory, without mapped files
	stackBytes   int64 // the survivor's stacks, which reveal leaked goroutines
	descriptors  int64 // the survivor's open files and sockets
	backupBytes  int64
	journalBytes int64              // in the environment that has the most
	pageBytes    [nodes.Count]int64 // used pages of the database and its indexes
	dataBytes    [nodes.Count]int64 // without journals
	logBytes     [nodes.Count]int64 // since the start
}

func (u usage) String() string {
	return fmt.Sprintf("%d descriptors; KiB: memory %d, stacks %d, pages %d, data %d, journals %d, backups %d, log %d",
		u.descriptors, u.memoryBytes>>10, u.stackBytes>>10, slices.Max(u.pageBytes[:])>>10,
		slices.Max(u.dataBytes[:])>>10, u.journalBytes>>10, u.backupBytes>>10, slices.Max(u.logBytes[:])>>10)
}

func (s *soak) measure() (u usage) {
	var memory struct {
		Anonymous int64
		Parts     []struct {
			Name  string
			Bytes int64
		}
	}
	must(s.t, s.cluster.Do(s.t.Context(), survivor, "GET /admin/debug/memory/stats", nil, &memory))
	u.memoryBytes = memory.Anonymous
	for _, part := range memory.Parts {
		if part.Name == "Stacks" {
			u.stackBytes = part.Bytes
		}
	}
	descriptors, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", s.cluster.PID(survivor)))
	must(s.t, err)
	u.descriptors = int64(len(descriptors))
	for _, size := range s.directorySizes(s.backupDir) {
		u.backupBytes += size
	}
	for node := range nodes.Count {
		for dir, size := range s.directorySizes(s.cluster.DataDir(node)) {
			if filepath.Base(dir) == "journals" && !strings.Contains(dir, "BackupTemp") {
				u.journalBytes = max(u.journalBytes, size)
			} else {
				u.dataBytes[node] += size
			}
		}
		u.pageBytes[node] = s.usedPageBytes(node)
		log, err := os.Stat(s.cluster.LogFile(node))
		must(s.t, err)
		u.logBytes[node] = log.Size()
	}
	return u
}

// usedPageBytes shows small leaks that file sizes hide, because data files grow by doubling.
func (s *soak) usedPageBytes(node int) (total int64) {
	var response struct {
		Results []struct {
			Report struct {
				DataFile struct{ UsedSpaceInBytes int64 }
			}
		}
	}
	must(s.t, s.cluster.Do(s.t.Context(), node, "GET debug/storage/all-environments/report", nil, &response))
	for _, env := range response.Results {
		total += env.Report.DataFile.UsedSpaceInBytes
	}
	return total
}

// directorySizes returns the size of the entries of each directory below root.
func (s *soak) directorySizes(root string) map[string]int64 {
	sizes := map[string]int64{}
	must(s.t, filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a node has just deleted it
		}
		if err == nil {
			sizes[filepath.Dir(path)] += info.Size()
		}
		return err
	}))
	return sizes
}

// checkGrowth fails the test for each resource that grows or exceeds its limit.
//
// The first third of the rounds is warm-up. A resource grows if its median in the last third
// exceeds its median in the second third. Medians ignore peaks, such as a restore drill. The slack
// does not depend on the duration, so a longer run finds a slower leak.
func checkGrowth(t *testing.T, history []usage) {
	t.Helper()
	rounds := len(history)
	last := history[rounds-1]
	if last.journalBytes > journalBytesMax {
		t.Errorf("an environment has %d bytes of journals, want at most %d", last.journalBytes, journalBytesMax)
	}
	if got := slices.Max(last.logBytes[:]) / int64(rounds); got > logBytesPerRoundMax {
		t.Errorf("a node has logged %d bytes per round, want at most %d", got, logBytesPerRoundMax)
	}
	if rounds < roundsMin {
		t.Logf("growth was NOT checked: that needs %d rounds, and the run had %d", roundsMin, rounds)
		return
	}
	check := func(name string, slack int64, value func(round int) int64) {
		var values []int64
		for round := rounds / 3; round < rounds; round++ {
			values = append(values, value(round))
		}
		before, after := median(values[:len(values)/2]), median(values[len(values)/2:])
		if limit := int64(float64(before)*growthFactorMax) + slack; after > limit {
			t.Errorf("%s grew from %d to %d, want at most %d", name, before, after, limit)
		} else {
			t.Logf("%s: %d, then %d", name, before, after)
		}
	}
	check("bytes of memory", 12<<20, func(i int) int64 { return history[i].memoryBytes })
	check("bytes of stacks", 512<<10, func(i int) int64 { return history[i].stackBytes })
	check("descriptors", 10, func(i int) int64 { return history[i].descriptors })
	check("bytes of backups", 16<<20, func(i int) int64 { return history[i].backupBytes })
	for node := range nodes.Count {
		check("bytes of pages on "+nodes.Tag(node), 2<<20, func(i int) int64 { return history[i].pageBytes[node] })
		check("bytes of data on "+nodes.Tag(node), 32<<20, func(i int) int64 { return history[i].dataBytes[node] })
		check("bytes of log per round on "+nodes.Tag(node), 16<<10, func(i int) int64 {
			return history[i].logBytes[node] - history[i-1].logBytes[node]
		})
	}
}

func median[T ~int64](values []T) T { return slices.Sorted(slices.Values(values))[len(values)/2] }
