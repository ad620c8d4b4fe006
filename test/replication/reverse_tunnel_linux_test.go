package replication_test

import (
	"crypto/rand"
	"os"
	"testing"

	"github.com/rookerydb/rookery/test/nettools"
)

// The test does not run in parallel, so that the ports of a killed process stay free.
func TestReverseTunnel_LosesNoWriteWhenEachPartIsKilled(t *testing.T) {
	nettools.Binary(t)
	source, destination := startBehindTunnel(t), startBehindTunnel(t)
	secret := source.path("secret")
	must(t, os.WriteFile(secret, []byte(rand.Text()+rand.Text()), 0o600))
	relay := nettools.Start(t, "tunnel", "relay", "--secret-file", secret)
	clients, agents := relay.NextAddress(), relay.NextAddress()
	agentArgs := []string{"tunnel", "agent", "--secret-file", secret, agents, "127.0.0.1:" + addressPort(destination.URL)}
	agent := nettools.Start(t, agentArgs...)
	source.run("replication", "add", source.shopURL, "https://"+clients+"/Shop", "--to-cert", destination.cert)

	var ids []string
	put := func(id string) {
		source.put("1", id)
		ids = append(ids, id)
	}
	restart := func(s *server) {
		url := s.URL
		s.start(append(loopbackOnlyArgs, "--secure", "--ServerUrl="+url, "--PublicServerUrl=https://127.0.0.2:8080")...)
		s.URL, s.shopURL = url, url+"/Shop"
	}
	put("first")
	destination.awaitValue("1", ids...)
	for _, part := range []struct {
		name        string
		kill, start func()
	}{
		{"agent", agent.Kill, func() { nettools.Start(t, agentArgs...) }},
		{"relay", relay.Kill, func() {
			destination.wantAbsent("during-relay") // replication does not bypass the tunnel
			nettools.Start(t, "tunnel", "relay", "--secret-file", secret, "--listen", clients, "--agent-listen", agents)
		}},
		{"destination", destination.Kill, func() { restart(destination) }},
		{"source", source.Kill, func() { restart(source) }},
	} {
		put("before-" + part.name)
		part.kill()
		if part.name != "source" {
			put("during-" + part.name)
		}
		part.start()
		put("after-" + part.name)
		destination.awaitValue("1", "after-"+part.name)
	}
	destination.awaitValue("1", ids...)
}
