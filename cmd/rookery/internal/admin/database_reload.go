package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// unloadTimeout is how long a reload waits for the other nodes to unload the database. It can be
// short, because a healthy node learns within one Raft heartbeat that the database is disabled.
const unloadTimeout = 5 * time.Second

func newReloadCommand() *cobra.Command {
	cmd := cli.DatabaseCommand("reload URL/DATABASE",
		"Unload and load a database, so that new settings take effect", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			return cli.PrintIfOK(cmd, reloadDatabase(cmd, db), "Database %q reloaded.", db.Name)
		})
	return cli.Requires(access.Operate, "POST /admin/databases/enable",
		cli.WithLongHelp(cmd, "Requests to the database fail meanwhile, on all nodes."))
}

// reloadDatabase disables the database, waits for the other nodes to unload it, and enables it
// again.
func reloadDatabase(cmd *cobra.Command, db cli.Remote) error {
	ctx := cmd.Context()
	info, err := getDatabaseInfo(ctx, db)
	if err != nil {
		return err
	}
	if info.Disabled {
		return fmt.Errorf("database %q is disabled: load it with 'rookery database enable'", db.Name)
	}
	var cluster struct {
		NodeTag  string
		Topology struct{ AllNodes map[string]string }
	}
	if err := db.Server().Get(ctx, "/cluster/topology", nil, &cluster); err != nil {
		return err
	}
	// Ignore interrupts until the reload is over, because exiting now would leave the database
	// disabled. The channel is never read.
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	if err := toggleDatabase(ctx, db, "disable"); err != nil {
		return err
	}
	waitCtx, cancel := context.WithTimeout(ctx, unloadTimeout)
	defer cancel()
	for _, tag := range info.nodes() {
		if tag != cluster.NodeTag &&
			!waitUntilDisabled(waitCtx, cli.Address{Server: cluster.Topology.AllNodes[tag], Database: db.Name}.Remote()) {
			cli.Notef(cmd, "warning: node %s has not confirmed the reload: it may keep the old settings until it restarts", tag)
		}
	}
	if err := toggleDatabase(ctx, db, "enable"); err != nil {
		return fmt.Errorf("database %q may still be disabled; run 'rookery database enable': %w", db.Name, err)
	}
	// The health check waits for the load, but it also fails on a node without a replica.
	err = db.SendJSON(ctx, http.MethodGet, "/healthcheck", nil, nil, nil)
	if err != nil && strings.Contains(err.Error(), "could not be opened") {
		return err
	}
	return nil
}

// waitUntilDisabled polls a node until it has unloaded its replica, and reports whether it did. The
// wait is needed because a node that learns of the disable and the enable at the same time sees no
// change, and does not reload.
func waitUntilDisabled(ctx context.Context, db cli.Remote) bool {
	for {
		err := db.SendJSON(ctx, http.MethodGet, "/healthcheck", nil, nil, nil)
		if remoteErr, ok := errors.AsType[*cli.RemoteError](err); err != nil {
			return ok && remoteErr.IsException("DatabaseDisabled")
		}
		select {
		case <-time.After(cli.OperationPollMin):
		case <-ctx.Done():
			return false
		}
	}
}
