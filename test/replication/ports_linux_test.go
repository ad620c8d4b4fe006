package replication_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/test/thirdparty"
)

// socket is a TCP or UDP socket, with its ports.
type socket struct {
	protocol, local, remote string
	listening               bool
}

// sockets returns the open sockets of the server's process, from the tables in /proc. In a row of
// those tables, fields 1 and 2 are the local and the remote address, with hexadecimal ports. Field
// 3 is the state, where 0A means listening, and field 9 is the socket's inode.
func (s *server) sockets() (list []socket) {
	s.t.Helper()
	proc, fdTargets := fmt.Sprintf("/proc/%d", s.PID()), map[string]bool{}
	files, err := filepath.Glob(proc + "/fd/*")
	must(s.t, err)
	for _, file := range files {
		target, _ := os.Readlink(file) // fails if the file descriptor has been closed meanwhile
		fdTargets[target] = true
	}
	port := func(address string) string {
		n, err := strconv.ParseUint(addressPort(address), 16, 16)
		must(s.t, err)
		return strconv.FormatUint(n, 10)
	}
	for _, protocol := range []string{"tcp", "tcp6", "udp", "udp6"} {
		table, _ := os.ReadFile(proc + "/net/" + protocol) // the system may lack IPv6
		for line := range strings.Lines(string(table)) {
			if fields := strings.Fields(line); len(fields) > 9 && fdTargets["socket:["+fields[9]+"]"] {
				list = append(list, socket{protocol: protocol[:3], local: port(fields[1]), remote: port(fields[2]), listening: fields[3] == "0A"})
			}
		}
	}
	return list
}

// listedPorts returns the server's port for each setting that the table of incoming ports in
// docs/operate/network.md marks as "open". The table has one column for secured servers and one for
// unsecured servers.
func (s *server) listedPorts() (ports []string) {
	s.t.Helper()
	for _, row := range regexp.MustCompile("(?m)^\\| `([\\w.]+)` \\|[^|]*\\| ([^|]*) \\| ([^|]*) \\|").FindAllStringSubmatch(readFirewallDoc(s.t), -1) {
		switch setting, secured, unsecured := row[1], row[2], row[3]; {
		case s.cert != "" && secured != "open", s.cert == "" && unsecured != "open":
		case setting == "ServerUrl":
			ports = append(ports, addressPort(s.URL))
		case setting == "ServerUrl.Tcp" && s.cert == "":
			resp, err := http.Get(s.URL + "/info/tcp")
			must(s.t, err)
			var info struct{ URL string }
			must(s.t, json.NewDecoder(resp.Body).Decode(&info))
			must(s.t, resp.Body.Close())
			ports = append(ports, addressPort(info.URL))
		default:
			s.t.Fatalf("the manual lists %s as open, but this test does not know that port", setting)
		}
	}
	return ports
}

// The test starts a secured and an unsecured cluster of two nodes each, and each cluster opens a
// replication connection to the other. The second secured node joins with a token, which starts
// with "rkj1-". Each node must listen on exactly the ports that the manual lists. Each of its other
// sockets must be a TCP connection to such a port, on this node or another.
func TestPorts_MatchTheManual(t *testing.T) {
	t.Parallel()
	securedA := startSecured(t)
	token := regexp.MustCompile(`rkj1-\S+`).FindString(securedA.run("cluster", "token", "create", securedA.URL))
	securedB := startServer(t, nil, append(loopbackOnlyArgs, "--ServerUrl=https://127.0.0.1:0", "--join", securedA.URL, "--token", token)...)
	securedB.cert = securedA.cert
	plainA := startPlain(t)
	plainB := startServer(t, nil, append(loopbackOnlyArgs, "--ServerUrl=http://127.0.0.1:0", "--join", plainA.URL)...)
	for _, s := range []*server{securedA, plainA} {
		thirdparty.Await(t, "the second node gets a replica", func() error {
			_, err := s.tryRun("", "database", "replica", "add", s.shopURL, "B")
			return err
		})
	}
	securedA.run("replication", "hub", "create", securedA.shopURL, "stores")
	grantAndConnect(securedA, plainA, "plain")
	securedA.run("replication", "add", securedA.shopURL, plainA.shopURL)
	securedA.awaitStatus("Connected to")
	plainA.awaitStatus("Connected to")

	servers, allListedPorts := []*server{securedA, securedB, plainA, plainB}, []string{}
	for _, s := range servers {
		allListedPorts = append(allListedPorts, s.listedPorts()...)
	}
	for _, s := range servers {
		var listening []string
		ownPorts, connections := s.listedPorts(), 0
		for _, sock := range s.sockets() {
			switch {
			case sock.listening:
				listening = append(listening, sock.local)
			case sock.protocol == "tcp" && (slices.Contains(ownPorts, sock.local) || slices.Contains(allListedPorts, sock.remote)):
				connections++
			default:
				t.Errorf("%s has a socket that the manual does not explain: %+v", s.URL, sock)
			}
		}
		if slices.Sort(ownPorts); !slices.Equal(slices.Compact(slices.Sorted(slices.Values(listening))), ownPorts) || connections == 0 {
			t.Errorf("%s listens on the ports %v and has %d connections; want the ports of the manual, %v, and at least one connection", s.URL, listening, connections, ownPorts)
		}
	}
}
