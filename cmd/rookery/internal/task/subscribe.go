package task

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/access"
)

const (
	// removeTimeout bounds the deletion of a temporary subscription.
	removeTimeout = 10 * time.Second
	// outputCheckEvery is how often a command that has nothing to print looks whether its reader has left.
	outputCheckEvery = 200 * time.Millisecond
)

const fromUsage = "where to start: beginning, now, a time such as 2030-01-02T15:04:05Z, or a change vector"

// subscriber is one run of rookery subscribe.
type subscriber struct {
	definition client.Subscription
	options    client.WorkerOptions
	out, notes io.Writer
}

// NewSubscribeCommand returns the command "subscribe", which the help lists with the data commands.
func NewSubscribeCommand() *cobra.Command {
	var s subscriber
	cmd := &cobra.Command{
		Use: "subscribe URL/DATABASE [QUERY]", Short: "Print documents as they are written", Args: cobra.RangeArgs(1, 2),
		Long: "Print the documents that match a query, and then each one that is written, as one line of JSON each. Stop with Ctrl-C.\n\n" +
			"Without --name, the command uses a temporary subscription, and deletes it when it ends. With --name, it creates a\n" +
			"subscription or continues where that one stopped. Documents are acknowledged after they are printed.",
		Example: `  rookery subscribe http://127.0.0.1:8080/Northwind "from Orders where Freight > 100"
  rookery subscribe http://127.0.0.1:8080/Northwind "from Orders" --from now --deletes
  rookery subscribe http://127.0.0.1:8080/Northwind "from Orders" --name archive --until-caught-up >> orders.ndjson`,
		RunE: func(cmd *cobra.Command, args []string) error {
			db, err := cli.ParseDatabaseURL(args[0])
			if err != nil {
				return err
			}
			if len(args) == 2 {
				s.definition.Query = args[1]
			} else if s.definition.Name == "" {
				return cli.Usagef("nothing to subscribe to: pass a query, or the --name of a subscription")
			}
			s.definition.From, s.out, s.notes = startPoint(s.definition.From), cmd.OutOrStdout(), cmd.ErrOrStderr()
			return s.run(cmd.Context(), db)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&s.definition.Name, "name", "", "create or continue the subscription with this `name`, and keep it")
	flags.StringVar(&s.definition.From, "from", "beginning", fromUsage+"; only for a new subscription")
	flags.BoolVar(&s.definition.Deletes, "deletes", false, "also print deletes, with @deleted in their metadata")
	flags.BoolVar(&s.options.CloseWhenNoDocsLeft, "until-caught-up", false, "end when no documents are left")
	flags.StringVar((*string)(&s.options.Strategy), "strategy", string(client.OpenIfFree), "if there are other workers: OpenIfFree, WaitForFree, TakeOver or Concurrent")
	flags.IntVar(&s.options.MaxDocs, "max-docs", 0, "most documents in one batch (default: the server's)")
	return cli.Requires(access.WriteDatabase, "PUT /databases/{db}/subscriptions", cmd)
}

// startPoint translates the value of --from.
func startPoint(text string) string {
	switch strings.ToLower(text) {
	case "beginning":
		return client.FromBeginning
	case "now":
		return client.FromNow
	}
	return text
}

func (s *subscriber) run(ctx context.Context, db cli.Remote) error {
	pipes := make(chan os.Signal, 1) // while it is registered, a closed pipe is an error of Write and does not kill the process
	signal.Notify(pipes, syscall.SIGPIPE)
	defer signal.Stop(pipes)
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	context.AfterFunc(ctx, stop) // a second Ctrl-C does not wait for the cleanup
	go watchOutput(ctx, s.out, stop)

	address, _, _ := strings.Cut(db.BaseURL, "/databases/")
	store, err := client.Open(ctx, client.Config{URLs: []string{address}, Database: db.Name, HTTPClient: cli.HTTPClient(ctx)})
	if err == nil {
		err = s.follow(ctx, store)
		_ = store.Close(ctx) // it has no IDs to give back
	}
	if err == nil || ctx.Err() != nil || cli.IsBrokenPipe(err) {
		return nil
	}
	return cli.ExplainConnectionError(address, err)
}

// watchOutput calls stop when the reader of a pipe has left, as head does.
func watchOutput(ctx context.Context, out io.Writer, stop func()) {
	file, ok := out.(*os.File)
	for ok && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(outputCheckEvery):
			if cli.HasNoReader(file) {
				stop()
			}
		}
	}
}

func (s *subscriber) follow(ctx context.Context, store *client.Store) error {
	var err error
	if s.definition.Name == "" {
		s.definition.Name = "temporary-" + strings.ToLower(rand.Text()[:12])
		_, err = store.Subscriptions().Create(ctx, s.definition)
		if _, refused := errors.AsType[*client.ServerError](err); !refused { // an interrupted request may have created it
			defer s.remove(ctx, store)
		}
	} else {
		err = s.createOrResume(ctx, store.Subscriptions())
	}
	if err != nil {
		return err
	}
	s.options.OnRetry = func(err error) { fmt.Fprintf(s.notes, "Retrying: %s\n", cli.OneLine(err.Error())) }
	terminal := cli.IsTerminal(s.out)
	return client.Consume(ctx, store, s.definition.Name, s.options, func(_ context.Context, b *client.Batch[json.RawMessage]) error {
		return writeOrGiveUp(ctx, s.out, s.lines(b, terminal)) // a lost connection must not cut a line
	})
}

// createOrResume refuses to change a subscription that exists: other workers may rely on it.
func (s *subscriber) createOrResume(ctx context.Context, subscriptions client.Subscriptions) error {
	want := s.definition
	have, err := subscriptions.State(ctx, want.Name)
	_, missing := errors.AsType[*client.SubscriptionMissingError](err)
	switch {
	case missing && want.Query != "":
		_, err = subscriptions.Create(ctx, want)
	case err != nil:
	case cmp.Or(want.Query, have.Query) != have.Query:
		err = fmt.Errorf("subscription %q has the query %q: leave out the query, or change it with rookery subscription update", have.Name, have.Query)
	case want.Deletes && !have.Deletes:
		err = fmt.Errorf("subscription %q does not deliver deletes: turn them on with rookery subscription update --deletes", have.Name)
	}
	return err
}

func (s *subscriber) remove(ctx context.Context, store *client.Store) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()
	if err := store.Subscriptions().Delete(ctx, s.definition.Name); err != nil {
		fmt.Fprintf(s.notes, "Subscription %s may be left: remove it with rookery subscription delete (%s)\n", s.definition.Name, cli.OneLine(err.Error()))
	}
}

// lines returns what a batch prints. The errors of its scripts go to the notes.
func (s *subscriber) lines(b *client.Batch[json.RawMessage], terminal bool) []byte {
	var lines []byte
	for _, item := range b.Items {
		if item.Err != nil {
			fmt.Fprintf(s.notes, "Skipped %q: %s\n", item.ID, cli.OneLine(item.Err.Error()))
			continue
		}
		lines = append(append(lines, item.JSON...), '\n')
	}
	if terminal {
		return cli.EscapeControls(lines)
	}
	return lines
}

// writeOrGiveUp returns when ctx ends, even if a reader that does not read blocks the write. The process ends soon after.
func writeOrGiveUp(ctx context.Context, out io.Writer, text []byte) error {
	done := make(chan error, 1)
	go func() {
		_, err := out.Write(text)
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-done: // what was printed is acknowledged
		return err
	case <-time.After(outputCheckEvery):
		return ctx.Err()
	}
}
