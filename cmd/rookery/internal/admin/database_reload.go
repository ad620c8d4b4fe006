package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/access"
)

// unloadWait is how long a reload waits for the other nodes, which hear of a decision within a heartbeat.
const unloadWait = 5 * time.Second

func newReloadCommand() *cobra.Command {
	cmd := cli.DatabaseCommand("reload URL/DATABASE", "Unload and load a database, so that new settings take effect", cobra.ExactArgs(1), func(cmd *cobra.Command, db cli.Remote, _ []string) error {
		return cli.PrintIfOK(cmd, reloadDatabase(cmd, db), "Database %q reloaded.", db.Name)
	})
	return cli.Requires(access.Operate, "POST /admin/databases/enable",
		cli.WithLongHelp(cmd, "Requests to the database fail meanwhile, on all nodes."))
}

func reloadDatabase(cmd *cobra.Command, db cli.Remote) error {
	ctx := cmd.Context()
	found, err := getListedDatabase(ctx, db)
	if err != nil {
		return err
	}
	if found.Disabled {
		return fmt.Errorf("database %q is disabled: load it with 'rookery database enable'", db.Name)
	}
	var cluster struct {
		NodeTag  string
		Topology struct{ AllNodes map[string]string }
	}
	if err := db.Server().Get(ctx, "/cluster/topology", nil, &cluster); err != nil {
		return err
	}
	interrupts := make(chan os.Signal, 1) // nobody reads it: an interrupt must not leave the database disabled
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	if err := toggleDatabase(ctx, db, "disable"); err != nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, unloadWait)
	defer cancel()
	for _, tag := range found.nodes() {
		if tag != cluster.NodeTag && !awaitDisabled(waiting, cli.Address{Server: cluster.Topology.AllNodes[tag], Database: db.Name}.Remote()) {
			cli.Notef(cmd, "warning: node %s has not confirmed the reload: it may keep the old settings until it restarts", tag)
		}
	}
	if err := toggleDatabase(ctx, db, "enable"); err != nil {
		return fmt.Errorf("database %q may still be disabled; run 'rookery database enable': %w", db.Name, err)
	}
	return nil
}

// awaitDisabled tells whether a node has unloaded its replica. One that hears of both decisions at once sees no change.
func awaitDisabled(ctx context.Context, db cli.Remote) bool {
	for {
		err := db.Exchange(ctx, http.MethodGet, "/healthcheck", nil, nil, nil)
		if failed, ok := errors.AsType[*cli.RemoteError](err); err != nil {
			return ok && failed.IsException("DatabaseDisabled")
		}
		select {
		case <-time.After(cli.OperationPollMin):
		case <-ctx.Done():
			return false
		}
	}
}
