package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"time"

	"github.com/spf13/cobra"
)

// unloadWait is how long a reload waits for the other nodes, which hear of a decision within a heartbeat.
const unloadWait = 5 * time.Second

func newReloadCommand() *cobra.Command {
	cmd := onDatabase("reload URL/DATABASE", "Unload and load a database, so that new settings take effect", cobra.ExactArgs(1), func(cmd *cobra.Command, db remoteDatabase, _ []string) error {
		return said(cmd, reloadDatabase(cmd, db), "Database %q reloaded.", db.name)
	})
	return explained(cmd, "Requests to the database fail meanwhile, on all nodes.")
}

func reloadDatabase(cmd *cobra.Command, db remoteDatabase) error {
	ctx := cmd.Context()
	found, err := db.listed(ctx)
	if err != nil {
		return err
	}
	if found.Disabled {
		return fmt.Errorf("database %q is disabled: load it with 'rookery database enable'", db.name)
	}
	var cluster struct {
		NodeTag  string
		Topology struct{ AllNodes map[string]string }
	}
	if err := db.node().get(ctx, "/cluster/topology", nil, &cluster); err != nil {
		return err
	}
	interrupts := make(chan os.Signal, 1) // nobody reads it: an interrupt must not leave the database disabled
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	if err := db.toggle(ctx, "disable"); err != nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, unloadWait)
	defer cancel()
	for _, tag := range found.nodes() {
		if tag != cluster.NodeTag && !awaitDisabled(waiting, address{server: cluster.Topology.AllNodes[tag], database: db.name}.remote()) {
			note(cmd, "warning: node %s has not confirmed the reload: it may keep the old settings until it restarts", tag)
		}
	}
	if err := db.toggle(ctx, "enable"); err != nil {
		return fmt.Errorf("database %q may still be disabled; run 'rookery database enable': %w", db.name, err)
	}
	return nil
}

// awaitDisabled tells whether a node has unloaded its replica. One that hears of both decisions at once sees no change.
func awaitDisabled(ctx context.Context, db remoteDatabase) bool {
	for {
		err := db.exchange(ctx, http.MethodGet, "/healthcheck", nil, nil, nil)
		if failed, ok := errors.AsType[*remoteError](err); err != nil {
			return ok && failed.is("DatabaseDisabled")
		}
		select {
		case <-time.After(operationPollMin):
		case <-ctx.Done():
			return false
		}
	}
}
