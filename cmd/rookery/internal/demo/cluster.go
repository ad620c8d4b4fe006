package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/security"
)

const (
	// nodesMax is the maximum size of the demo cluster, which equals the maximum number of voters
	// in a cluster.
	nodesMax = 7
)

// shortTimeouts are settings that make the leader's observer detect a failed node, and demote and
// replace its replicas, within seconds. A real cluster waits for minutes.
var shortTimeouts = []string{
	"--Cluster.ReceiveFromWorkerTimeoutInMs=3000", "--Cluster.StatsStabilizationTimeInSec=1",
	"--Cluster.TimeBeforeRotatingPreferredNodeInSec=3",
	"--Cluster.TimeBeforeMovingToRehabInSec=8", "--Cluster.TimeBeforeAddingReplicaInSec=15",
}

// demoNode is one node of the demo.
type demoNode struct {
	tag        string
	cfg        config.Config
	url        string
	running    *launch.Node // nil if the node was killed
	faults     *faultInjector
	fillerDocs int // number of documents that were written to fill its disk
}

// clusterDemo is a cluster of nodes in this process.
type clusterDemo struct {
	version string
	out     io.Writer
	logs    *logbuffer.Handler
	// network connects the nodes, and can cut the links between them.
	network transport.Switch
	client  demoClient

	mu    sync.Mutex // guards nodes, and demoNode.running
	nodes []*demoNode
}

// runClusterDemo starts a cluster of n nodes with a replica of the sample database on each. Unless
// once is set, it then reads console commands from standard input and runs them.
func runClusterDemo(cmd *cobra.Command, address string, n int, once bool) error {
	if n > nodesMax {
		return cli.Usagef("--nodes must be from 1 to %d", nodesMax)
	}
	dir, err := os.MkdirTemp("", "rookery-demo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	d := &clusterDemo{version: cmd.Root().Version, out: cmd.OutOrStdout()}
	startTime := time.Now()
	err = d.start(ctx, address, dir, n)
	if err == nil {
		ctx, err = cli.Credentials{CertFile: d.adminCertFile()}.Attach(ctx)
	}
	if err == nil {
		err = d.createDatabases(ctx, startTime)
	}
	if err == nil && !once {
		err = d.runConsole(ctx, cmd.InOrStdin())
	}
	return errors.Join(err, d.killAll())
}

// start starts n nodes one after the other, and joins them into a cluster. In a secured cluster,
// the first node issues a join token, with which each later node joins by itself. In an unsecured
// cluster, the first node adds each later node.
func (d *clusterDemo) start(ctx context.Context, address, dir string, n int) error {
	var joinSettings []string // settings with which a secured node joins by itself
	base, err := url.Parse(address)
	if err != nil {
		return cli.Usagef("%q is not a URL", address)
	}
	for i := range n {
		tag := string(rune('A' + i))
		cfg, _, err := config.Parse(slices.Concat([]string{
			launch.ServerURLSetting(freeAddress(addressWithPortOffset(base, i))), "--DataDir=" + filepath.Join(dir, tag),
		},
			shortTimeouts, joinSettings),
			nil, os.ReadFile)
		if err != nil {
			return err
		}
		if d.logs == nil {
			// Discard the log: the cluster warns about every unreachable node, and making nodes
			// unreachable is the point of the demo.
			d.logs = launch.NewLogs(io.Discard, cfg)
		}
		node := &demoNode{tag: tag, cfg: cfg, faults: newFaultInjector(d.network.NodeNetwork(tag))}
		if err := d.startNode(node); err != nil {
			return err
		}
		d.nodes = append(d.nodes, node)
		switch seedServer := d.nodes[0].running.Server; {
		case i == 0 && cfg.Secured():
			var token string
			_, token, err = seedServer.Security().NewJoinToken(ctx, security.JoinToken{Name: "demo"}, security.JoinTokenLifetime)
			joinSettings = []string{"--Cluster.Join=" + node.url, launch.TokenSetting + token}
		case cfg.Secured():
			err = waitUntilJoined(ctx, node.running)
		case i > 0:
			_, err = seedServer.Membership().AddNode(ctx, "", node.url, tag, false)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// waitUntilJoined waits until n has received the state of the cluster that it is joining. Until
// then, the state of n lists only n itself.
func waitUntilJoined(ctx context.Context, n *launch.Node) error {
	ctx, cancel := context.WithTimeout(ctx, n.Server.Config().Cluster.OperationTimeout)
	defer cancel()
	for {
		current, changed := n.Server.Cluster().Changed()
		if len(current.Nodes) > 1 {
			return nil
		}
		select {
		case <-changed:
		case err := <-n.JoinFailed():
			return err
		case <-ctx.Done():
			return fmt.Errorf("%s has not joined: %w", n.URL, ctx.Err())
		}
	}
}

// adminCertFile returns the path of the administrator's certificate, or "" if the demo is not
// secured.
func (d *clusterDemo) adminCertFile() string {
	if sec := d.nodes[0].running.Server.Security(); sec != nil {
		return sec.FilePath(security.AdminPFXFile)
	}
	return ""
}

// createDatabases creates the sample database on all nodes. If there are more than sessionsReplicas
// nodes, so that one is left to take a replacement replica, it also creates sessionsDatabase. It
// then prints how to reach the cluster, and how much time has passed since startTime.
func (d *clusterDemo) createDatabases(ctx context.Context, startTime time.Time) error {
	seedURL, n := d.nodes[0].url, len(d.nodes)
	record := fmt.Sprintf(`{"DatabaseName":%q}`, demoDatabase)
	if _, err := cli.Call(ctx, http.MethodPut,
		fmt.Sprintf("%s/admin/databases?name=%s&replicationFactor=%d", seedURL, demoDatabase, n), record); err != nil {
		return err
	}
	if _, err := cli.Call(ctx, http.MethodPost, seedURL+"/databases/"+demoDatabase+"/studio/sample-data", ""); err != nil {
		return err
	}
	if n > sessionsReplicas {
		if err := createSessionsDatabase(ctx, seedURL); err != nil {
			return err
		}
	}
	fmt.Fprintf(d.out, "%d nodes now hold the database %s, after %.1f s:\n\n", n, demoDatabase, time.Since(startTime).Seconds())
	for _, node := range d.nodes {
		fmt.Fprintf(d.out, "  %s  %s/studio/#/db/%s/documents?collection=Orders\n", node.tag, node.url, demoDatabase)
	}
	if n > sessionsReplicas {
		fmt.Fprintf(d.out, "\nThe database %s is on nodes A and B only, and the cluster replaces a replica that "+
			"it loses. One of its documents expires each second.\n",
			sessionsDatabase)
	}
	fmt.Fprintf(d.out, "\nNodes and replication: %s/studio/#/cluster\n", seedURL)
	if pfx := d.adminCertFile(); pfx != "" {
		ca := filepath.Join(filepath.Dir(pfx), security.AuthoritiesFile)
		fmt.Fprintf(d.out, "\nFor the Studio, import %s into your browser, and trust %s. For commands:\n\n  "+
			"export ROOKERY_CERT=%[1]s\n  %[3]s cluster status %s\n",
			pfx, ca, os.Args[0], seedURL)
	}
	return nil
}

// addressWithPortOffset returns base with its port increased by i. Port 0 stays unchanged.
func addressWithPortOffset(base *url.URL, i int) string {
	port, err := net.LookupPort("tcp", base.Port())
	if err != nil || port == 0 {
		return base.String()
	}
	u := *base
	u.Host = net.JoinHostPort(base.Hostname(), fmt.Sprint(port+i))
	return u.String()
}

// startNode starts or restarts a node.
func (d *clusterDemo) startNode(node *demoNode) error {
	running, err := launch.Start(launch.Options{Config: node.cfg, Logs: d.logs, Version: d.version, Customize: node.faults.install})
	if err != nil {
		return err
	}
	d.network.RegisterName(running.Server.Cluster().NodeAddress(), node.tag)
	node.running = running
	if node.url == "" { // On the first start, remember the port that was bound, so that restarts keep the same URL.
		node.url = running.URL
		u, err := url.Parse(running.URL)
		if err != nil {
			return err
		}
		if node.cfg.ServerURLs[0].Port, err = net.LookupPort("tcp", u.Port()); err != nil {
			return err
		}
	}
	return nil
}

// killAll kills all running nodes, the last one first.
func (d *clusterDemo) killAll() (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, node := range d.nodes {
		// Clear the faults first, because killing a node waits for its disk operations, and would
		// hang on a stalled disk.
		node.faults.clearAll()
	}
	for _, node := range slices.Backward(d.nodes) {
		if node.running != nil {
			err = errors.Join(err, node.running.Kill())
		}
	}
	return err
}
