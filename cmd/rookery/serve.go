package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security"
)

// parentPollEvery is how often a node started by a test driver looks whether the driver still lives.
const parentPollEvery = 500 * time.Millisecond

func newServeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "serve [--Key=Value]…",
		Short: "Start the server",
		Long: `Start the server. Stop it with Ctrl-C, SIGTERM, or "shutdown" on standard input.

Settings come from the environment (ROOKERY_…), a settings file (--config-path FILE) and the command line. Later sources
override earlier ones. See docs/settings.md for all settings. The most common:

  --ServerUrl=http://127.0.0.1:8080   address to listen on; port 0 picks a free port
  --DataDir=DIR                       data directory
  --RunInMemory=true                  keep all data in memory
  --secure                            use TLS and authentication; creates the certificates on the first start
  --join URL                          join the cluster of the node at URL; later starts do not need it
  --token TOKEN                       the join token of a secured cluster; - reads it from standard input`,
		Example:            "  rookery serve --DataDir=./data --ServerUrl=http://127.0.0.1:8080",
		DisableFlagParsing: true, // settings are not flags: config reads them
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, arg := range args {
				if arg == "-h" || arg == "--help" {
					return cmd.Help()
				}
			}
			return serve(cmd, args)
		},
	}
}

// serve runs a node until one of the ways to stop it is used.
func serve(cmd *cobra.Command, args []string) error {
	args = spellOut(args)
	if err := readToken(args, cmd.InOrStdin()); err != nil {
		return err
	}
	cfg, warnings, err := config.Parse(args, os.Environ(), os.ReadFile)
	if err != nil {
		return explainSetting(err)
	}
	logs := newLogs(cmd.ErrOrStderr(), cfg)
	log := slog.New(logs)
	for _, w := range warnings {
		log.Warn("setting", "warning", w.String())
	}
	// Whoever reads the address may use any of the ways to stop at once, so they are watched before it is printed.
	stopper := newStopper(cfg, cmd.InOrStdin())
	defer stopper.release()
	n, err := startNode(cfg, logs, stopper.stop)
	if err != nil {
		return err
	}
	// One write for the whole line: test drivers read what has come so far.
	fmt.Fprint(cmd.OutOrStdout(), "Server available on: "+n.url+"\n")
	notifyReady(log)
	if err := invite(cmd.Context(), cmd.OutOrStdout(), n); err != nil {
		log.Warn("no join token was created", "err", err)
	}
	if cfg.Cluster.Join != "" {
		go tellJoined(cmd.OutOrStdout(), n.Server.Cluster())
	}
	reason, err := stopper.wait(n)
	if err != nil {
		return errors.Join(err, n.Server.Close())
	}
	log.Info("stopping", "reason", reason)
	return n.Stop()
}

// tokenSetting is what "--token" stands for.
const tokenSetting = "--Cluster.Token="

// spellOut writes the short flags "--secure", "--join URL" and "--token TOKEN" as the settings that they are.
func spellOut(args []string) []string {
	settings := map[string]string{"--join": "--Cluster.Join=", "--token": tokenSetting}
	var out []string
	for i := 0; i < len(args); i++ {
		flag, value, hasValue := strings.Cut(args[i], "=")
		switch setting := settings[flag]; {
		case args[i] == "--secure":
			out = append(out, "--Setup.Mode=Secured")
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

// readToken replaces the token "-" with the first word of standard input, which other users cannot see in the list of processes.
func readToken(args []string, stdin io.Reader) error {
	i := slices.Index(args, tokenSetting+"-")
	if i < 0 {
		return nil
	}
	var token string
	if _, err := fmt.Fscan(stdin, &token); err != nil {
		return fmt.Errorf("read the join token from standard input: %w", err)
	}
	args[i] = tokenSetting + token
	return nil
}

// invite prints how other nodes join, on the first start of a secured cluster.
func invite(ctx context.Context, out io.Writer, n *listening) error {
	sec := n.Server.Security()
	if sec == nil || !sec.Founded() {
		return nil
	}
	_, token, err := sec.NewJoinToken(ctx, security.JoinToken{Name: "first start"}, security.TokenLifetime)
	if err == nil {
		fmt.Fprintf(out, "\nTo add a node, run this on its machine within an hour:\n\n  %s\n\n", security.JoinCommand(n.url, token))
	}
	return err
}

// tellJoined says when the node is in a cluster with others. It ends with the node.
func tellJoined(out io.Writer, c *cluster.Cluster) {
	for {
		now, changed := c.Changed()
		if _, isMember := now.NodeByID(c.RaftID()); isMember && len(now.Nodes) > 1 {
			fmt.Fprintf(out, "This is node %s of the cluster.\n", c.Tag())
			return
		}
		select {
		case <-changed:
		case <-c.Ended():
			return
		}
	}
}

// stopper watches for the wishes to stop a node.
type stopper struct {
	signals chan os.Signal // capacity 1: one wish is enough
	asked   <-chan struct{}
	console chan struct{} // capacity 1, too
	parent  int           // process to live as long as; 0 for none
}

func newStopper(cfg config.Config, stdin io.Reader) *stopper {
	s := &stopper{signals: make(chan os.Signal, 1), asked: watchStdin(stdin), console: make(chan struct{}, 1), parent: cfg.ParentProcessID}
	signal.Notify(s.signals, os.Interrupt, syscall.SIGTERM)
	return s
}

// stop is the wish of a client. It does not wait.
func (s *stopper) stop() {
	select {
	case s.console <- struct{}{}:
	default:
	}
}

// release gives the signals back to their usual effect.
func (s *stopper) release() { signal.Stop(s.signals) }

// wait blocks until somebody asks the node to stop, and says who. An error means that serving itself failed.
func (s *stopper) wait(n *listening) (reason string, err error) {
	var poll <-chan time.Time
	if s.parent > 0 {
		ticker := time.NewTicker(parentPollEvery)
		defer ticker.Stop()
		poll = ticker.C
	}
	for {
		select {
		case sig := <-s.signals:
			return sig.String(), nil
		case <-s.asked:
			return "standard input", nil
		case <-s.console:
			return "console script", nil
		case err := <-n.Served():
			return "", fmt.Errorf("serve %s: %w", n.url, err)
		case err := <-n.Failed():
			return "", err
		case <-poll:
			if !processExists(s.parent) {
				return "parent process is gone", nil
			}
		}
	}
}

// watchStdin reports when standard input holds the word shutdown. Test drivers send it without a line end, so what has come
// is looked at after each read. The end of the input means nothing: it is closed when a node runs in the background.
func watchStdin(r io.Reader) <-chan struct{} {
	asked := make(chan struct{})
	go func() {
		const word = "shutdown"
		var seen string
		buf := make([]byte, 256)
		for {
			n, err := r.Read(buf)
			seen += string(buf[:n])
			if strings.Contains(strings.ToLower(seen), word) {
				close(asked)
				return
			}
			seen = seen[max(0, len(seen)-len(word)):]
			if err != nil {
				return
			}
		}
	}()
	return asked
}
