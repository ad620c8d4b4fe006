//go:build operations && linux

package chaos_test

import (
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/netns"
	"github.com/rookerydb/rookery/test/nodes"
)

var (
	faultFlag   = flag.String("fault", "", "the only fault of TestSoak, such as kill; default: all")
	plantedFlag = flag.String("planted", "", "a defect that TestSoak must find: leak or lost-write")
)

// soakFault is a failure of one node, the victim, or of its links.
type soakFault struct {
	name string
	// link is applied to the victim's links, if it is not zero.
	link netns.Faults
	// oneLink selects only the link to one other node, and oneWay only the victim's own packets.
	oneLink, oneWay bool
}

var soakFaults = []soakFault{
	{name: "kill"},
	{name: "kill"}, // twice as frequent as the others
	{name: "kill-two"},
	{name: "pause"},
	{name: "isolate", link: netns.Faults{Loss: 1}},
	{name: "cut", link: netns.Faults{Loss: 1}, oneLink: true},
	{name: "cut-outgoing", link: netns.Faults{Loss: 1}, oneWay: true},
	{name: "degrade", link: netns.Faults{Delay: 50 * time.Millisecond, Loss: 0.1, Reorder: 0.2}},
}

func selectFaults(t *testing.T) []soakFault {
	t.Helper()
	if *faultFlag == "" {
		return soakFaults
	}
	var names []string
	for _, f := range soakFaults {
		if f.name == *faultFlag {
			return []soakFault{f}
		}
		names = append(names, f.name)
	}
	t.Fatalf("unknown fault %q, want one of %v", *faultFlag, slices.Compact(names))
	return nil
}

// inject applies f to a random victim for a random time, and ends it.
func (s *soak) inject(f soakFault) {
	duration := s.randomDuration(3 * time.Second)
	if s.random.IntN(4) == 0 {
		duration += longFault
	}
	victim := s.random.IntN(nodes.Count)
	log := func(subject string) {
		s.t.Logf("%s %s %s for %v", time.Now().Format(clockLayout), f.name, subject, duration)
	}
	switch f.name {
	case "kill":
		victim = s.otherNode(survivor)
		log(nodes.Tag(victim))
		s.kill(duration, victim)
	case "kill-two":
		log("B and C")
		s.kill(duration, 1, 2)
	case "pause":
		log(nodes.Tag(victim))
		s.cluster.Signal(victim, syscall.SIGSTOP)
		<-time.After(duration)
		s.cluster.Signal(victim, syscall.SIGCONT)
	default:
		log(s.impairLinks(f, victim))
		<-time.After(duration)
		s.network.Heal()
	}
}

// impairLinks applies f to links of the victim, and returns their names.
func (s *soak) impairLinks(f soakFault, victim int) string {
	others := []int{(victim + 1) % nodes.Count, (victim + 2) % nodes.Count}
	if f.oneLink {
		others = others[:1]
	}
	var names []string
	for _, other := range others {
		s.network.Set(victim, other, f.link)
		if !f.oneWay {
			s.network.Set(other, victim, f.link)
		}
		names = append(names, nodes.Tag(victim)+"-"+nodes.Tag(other))
	}
	return strings.Join(names, " and ")
}

// kill kills the victims, and restarts them after downtime.
func (s *soak) kill(downtime time.Duration, victims ...int) {
	for _, node := range victims {
		s.cluster.Kill(node)
		s.kills++
	}
	<-time.After(downtime)
	for _, node := range victims {
		s.cluster.Restart(node)
	}
}

func (s *soak) otherNode(node int) int {
	return (node + 1 + s.random.IntN(nodes.Count-1)) % nodes.Count
}

// randomDuration returns a duration between a fifth of limit and limit.
func (s *soak) randomDuration(limit time.Duration) time.Duration {
	return limit / 100 * time.Duration(20+s.random.IntN(80))
}

// preparePlanted validates -planted before the nodes start. The memory leak needs a binary with the
// build tag faults.
func preparePlanted(t *testing.T) {
	t.Helper()
	switch *plantedFlag {
	case "", "lost-write":
	case "leak":
		file := filepath.Join(t.TempDir(), "faults.json")
		must(t, os.WriteFile(file, []byte(`{"LeakBytesPerSecond": 500000}`), 0o600))
		t.Setenv("ROOKERY_TEST_FAULTS", file)
	default:
		t.Fatalf("unknown defect %q, want leak or lost-write", *plantedFlag)
	}
}

// plant imitates the defect that -planted names, once in each round.
func (s *soak) plant(round int) {
	switch *plantedFlag {
	case "lost-write":
		for id, o := range s.writers[survivor].documents {
			if o == stored {
				s.t.Logf("planted: delete %s without the writer's knowledge", id)
				s.mustDo("DELETE docs?id="+id, nil)
				return
			}
		}
	case "leak":
		file := filepath.Join(s.cluster.DataDir(survivor), fmt.Sprint("leak-", round))
		must(s.t, os.WriteFile(file, make([]byte, 16<<20), 0o600))
		must(s.t, os.Truncate(s.cluster.LogFile(survivor), int64(round+1)*2*logBytesPerRoundMax))
		for range 10 * round {
			conn, err := net.Dial("tcp", strings.TrimPrefix(s.cluster.PublicURLs()[survivor], "http://"))
			must(s.t, err)
			s.t.Cleanup(func() { conn.Close() })
			_, err = io.WriteString(conn, "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
			must(s.t, err)
		}
	}
}
