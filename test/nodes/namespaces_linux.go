package nodes

import "github.com/rookerydb/rookery/test/netns"

// StartInNamespaces is like Start, but runs each node as a process in its own network namespace.
// The nodes have no proxies, so the caller injects faults through the returned network, and must
// not call Cluster.Cut or Cluster.Break. The process must meet the conditions of netns.New.
func StartInNamespaces(t T, options Options) (*Cluster, *netns.Network) {
	t.Helper()
	if options.Binary == "" {
		t.Fatal("nodes in namespaces need the path of a binary")
	}
	network, err := netns.New(Count)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(network.Close)
	for node := range Count {
		options.hosts = append(options.hosts, network.Host(node))
	}
	options.Settings = append([]string{"--Security.UnsecuredAccessAllowed=PrivateNetwork"}, options.Settings...)
	return Start(t, options), network
}
