package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security"
)

func newServeCommand() *cobra.Command {
	return cli.UsesFiles(&cobra.Command{
		Use:   "serve [--Key=Value]…",
		Short: "Start the server",
		Long: `Start the server. Stop it with Ctrl-C, SIGTERM, or "shutdown" on standard input.

Settings come from the environment (ROOKERY_…), a settings file (--config-path FILE) and the command line. Later sources
override earlier ones. See docs/reference/settings.md for all settings. The most common:

  --ServerUrl=http://127.0.0.1:8080   address to listen on; port 0 picks a free port
  --DataDir=DIR                       data directory
  --RunInMemory=true                  keep all data in memory
  --setup                             on a new server: choose the address, security and cluster in a browser
  --secure                            use TLS and authentication; creates the certificates on the first start
  --playground                        run a public demo server with limits, which erases its data every hour
  --join URL                          join the cluster of the node at URL; later starts do not need it
  --token TOKEN                       the join token of a secured cluster; - reads it from standard input`,
		Example:            "  rookery serve --DataDir=./data --ServerUrl=http://127.0.0.1:8080",
		DisableFlagParsing: true, // Settings are not flags: package config parses them.
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, arg := range args {
				if arg == "-h" || arg == "--help" {
					return cmd.Help()
				}
			}
			return serve(cmd, args)
		},
	})
}

// serve runs a node until a stop is requested (see [launch.Stopper]).
func serve(cmd *cobra.Command, args []string) error {
	args = expandFlagAliases(args)
	if err := readToken(args, cmd.InOrStdin()); err != nil {
		return err
	}
	cfg, warnings, err := launch.ParseSettings(args)
	if err != nil {
		if config.SelectsJSONLogs(args, os.Environ(), os.ReadFile) {
			useJSONOutput(cmd)
		}
		return launch.ExplainSettingError(err)
	}
	logs := launch.NewLogs(cmd.ErrOrStderr(), cfg)
	log := slog.New(logs)
	if cfg.Logs.JSON {
		useJSONOutput(cmd)
	}
	for _, w := range warnings {
		log.Warn("setting", "warning", w.String())
	}
	// A program that started the server may request a stop as soon as it has read the server's URL
	// from standard output, so start listening for stop requests before the URL is printed.
	stopper := launch.NewStopper(cfg, cmd.InOrStdin())
	defer stopper.Close()
	opts := launch.Options{Config: cfg, Logs: logs, Version: buildVersion(), RequestStop: stopper.RequestStop}
	n, err := startNode(cmd.OutOrStdout(), opts, args, stopper)
	if n == nil {
		return err
	}
	// Print the whole line with one write. The test drivers of the RavenDB clients, which start
	// this binary, look for the URL in whatever output has arrived so far.
	fmt.Fprint(cmd.OutOrStdout(), "Server available on: "+n.URL+"\n")
	notifyReady(log)
	if err := printJoinCommand(cmd.Context(), cmd.OutOrStdout(), n); err != nil {
		log.Warn("failed to create a join token", "err", err)
	}
	if cfg.Cluster.JoinURL != "" || len(cfg.Cluster.Seeds) > 0 {
		go printWhenJoined(cmd.OutOrStdout(), n.Server.Cluster())
	}
	reason, err := stopper.Wait(n)
	if err != nil {
		return errors.Join(err, n.Server.Close())
	}
	log.Info("stopping", "reason", reason)
	return n.Stop()
}

// startNode starts the node, through the setup page if the settings ask for that. It returns neither
// a node nor an error if a stop is requested during the setup.
func startNode(out io.Writer, opts launch.Options, args []string, stopper *launch.Stopper) (*launch.Node, error) {
	if !launch.NeedsSetup(opts.Config) {
		return launch.Start(opts)
	}
	return launch.StartWithSetup(opts, args, stopper, func(link string) {
		fmt.Fprint(out, "Setup available on: "+link+"\nOpen this link on this machine, or forward its port with ssh -L.\n")
		notifyReady(slog.New(opts.Logs)) // Otherwise systemd would time out while the page is open.
	})
}

// expandFlagAliases rewrites the flags "--setup", "--secure", "--playground", "--join URL" and
// "--token TOKEN" as the equivalent settings.
func expandFlagAliases(args []string) []string {
	settings := map[string]string{"--join": "--Cluster.Join=", "--token": launch.TokenSetting}
	var out []string
	for i := 0; i < len(args); i++ {
		flag, value, hasValue := strings.Cut(args[i], "=")
		switch setting := settings[flag]; {
		case args[i] == "--setup":
			out = append(out, "--Setup.Url=http://127.0.0.1:0")
		case args[i] == "--secure":
			out = append(out, "--Setup.Mode=Secured")
		case args[i] == "--playground":
			out = append(out, "--Playground.Enabled=true")
		case setting != "" && hasValue:
			out = append(out, setting+value)
		case setting != "" && i+1 < len(args):
			i++
			out = append(out, setting+args[i])
		default:
			out = append(out, args[i])
		}
	}
	return out
}

// readToken replaces the join token "-" in args with the first word of standard input. Unlike an
// argument, standard input is not visible to other users in the process list.
func readToken(args []string, stdin io.Reader) error {
	i := slices.Index(args, launch.TokenSetting+"-")
	if i < 0 {
		return nil
	}
	var token string
	if _, err := fmt.Fscan(stdin, &token); err != nil {
		return fmt.Errorf("read the join token from standard input: %w", err)
	}
	args[i] = launch.TokenSetting + token
	return nil
}

// printJoinCommand creates a join token and prints the command with which other nodes join. It does
// so only on the first start of a secured cluster.
func printJoinCommand(ctx context.Context, out io.Writer, n *launch.Node) error {
	sec := n.Server.Security()
	if sec == nil || !sec.CreatedAuthority() {
		return nil
	}
	_, token, err := sec.NewJoinToken(ctx, security.JoinToken{Name: "first start"}, security.JoinTokenLifetime)
	if err == nil {
		fmt.Fprintf(out, "\nTo add a node, run this on its machine within an hour:\n\n  %s\n\n", security.JoinCommand(n.URL, token))
	}
	return err
}

// printWhenJoined waits until this node is a member of a cluster with other nodes, and prints its
// tag. It returns early if the node stops.
func printWhenJoined(out io.Writer, c *cluster.Cluster) {
	for {
		current, changed := c.Changed()
		if _, isMember := current.NodeByID(c.RaftID()); isMember && len(current.Nodes) > 1 {
			fmt.Fprintf(out, "This is node %s of the cluster.\n", c.Tag())
			return
		}
		select {
		case <-changed:
		case <-c.Done():
			return
		}
	}
}
