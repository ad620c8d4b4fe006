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

	"github.com/rookerydb/rookery/test/outside"
)

// socket is a TCP or UDP socket, with its ports.
type socket struct {
	protocol, local, remote string
	listens                 bool
}

func (s *server) sockets() (list []socket) {
	s.t.Helper()
	proc, own := fmt.Sprintf("/proc/%d", s.pid), map[string]bool{}
	files, err := filepath.Glob(proc + "/fd/*")
	must(s.t, err)
	for _, file := range files {
		target, _ := os.Readlink(file) // it may have been closed meanwhile
		own[target] = true
	}
	port := func(address string) string {
		n, err := strconv.ParseUint(portOf(address), 16, 16)
		must(s.t, err)
		return strconv.FormatUint(n, 10)
	}
	for _, protocol := range []string{"tcp", "tcp6", "udp", "udp6"} {
		table, _ := os.ReadFile(proc + "/net/" + protocol) // the system may lack IPv6
		for line := range strings.Lines(string(table)) {
			if f := strings.Fields(line); len(f) > 9 && own["socket:["+f[9]+"]"] {
				list = append(list, socket{protocol: protocol[:3], local: port(f[1]), remote: port(f[2]), listens: f[3] == "0A"})
			}
		}
	}
	return list
}

// listedPorts returns the ports that the manual lists as open for a node with default settings.
func (s *server) listedPorts() (ports []string) {
	s.t.Helper()
	for _, row := range regexp.MustCompile("(?m)^\\| `([\\w.]+)` \\|[^|]*\\| ([^|]*) \\| ([^|]*) \\|").FindAllStringSubmatch(manual(s.t), -1) {
		switch setting, secured, unsecured := row[1], row[2], row[3]; {
		case s.cert != "" && secured != "open", s.cert == "" && unsecured != "open":
		case setting == "ServerUrl":
			ports = append(ports, portOf(s.url))
		case setting == "ServerUrl.Tcp" && s.cert == "":
			resp, err := http.Get(s.url + "/info/tcp")
			must(s.t, err)
			var info struct{ URL string }
			must(s.t, json.NewDecoder(resp.Body).Decode(&info))
			must(s.t, resp.Body.Close())
			ports = append(ports, portOf(info.URL))
		default:
			s.t.Fatalf("the manual calls %s open, and this test knows no such port", setting)
		}
	}
	return ports
}

func TestPorts_MatchTheManual(t *testing.T) {
	t.Parallel()
	first := startSecured(t)
	token := regexp.MustCompile(`rkj1-\S+`).FindString(first.run("cluster", "token", "create", first.url))
	second := start(t, nil, append(loopbackOnlyArgs, "--ServerUrl=https://127.0.0.1:0", "--join", first.url, "--token", token)...)
	second.cert = first.cert
	plain := startPlain(t)
	other := start(t, nil, append(loopbackOnlyArgs, "--ServerUrl=http://127.0.0.1:0", "--join", plain.url)...)
	for _, s := range []*server{first, plain} {
		outside.Await(t, "the second node gets a replica", func() error {
			_, err := s.try("", "database", "replica", "add", s.shop, "B")
			return err
		})
	}
	first.run("replication", "hub", "create", first.shop, "stores")
	grant(first, plain, "plain")
	first.run("replication", "add", first.shop, plain.shop)
	first.awaitStatus("Connected to")
	plain.awaitStatus("Connected to")

	all, listed := []*server{first, second, plain, other}, []string{}
	for _, s := range all {
		listed = append(listed, s.listedPorts()...)
	}
	for _, s := range all {
		var listening []string
		own, connections := s.listedPorts(), 0
		for _, one := range s.sockets() {
			switch {
			case one.listens:
				listening = append(listening, one.local)
			case one.protocol == "tcp" && (slices.Contains(own, one.local) || slices.Contains(listed, one.remote)):
				connections++
			default:
				t.Errorf("%s has a socket that the manual does not explain: %+v", s.url, one)
			}
		}
		if slices.Sort(own); !slices.Equal(slices.Compact(slices.Sorted(slices.Values(listening))), own) || connections == 0 {
			t.Errorf("%s listens on %v with %d connections, and the manual says %v", s.url, listening, connections, own)
		}
	}
}
