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
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const (
	// deleteTimeout bounds the deletion of a temporary subscription.
	deleteTimeout = 10 * time.Second
	// outputCheckInterval is the interval at which the command checks whether the reader of its
	// output has exited. It is also how long writeCancelable still waits for a write after
	// cancellation.
	outputCheckInterval = 200 * time.Millisecond
)

const fromUsage = "where to start: beginning, now, a time such as 2030-01-02T15:04:05Z, or a change vector"

// subscriber holds the state of one invocation of "rookery subscribe".
type subscriber struct {
	definition  client.Subscription
	options     client.WorkerOptions
	out, stderr io.Writer
}

// NewSubscribeCommand returns the command "subscribe". It is not part of [Commands], because the
// program's help lists it with the data commands.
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
			s.definition.From, s.out, s.stderr = parseStartPosition(s.definition.From), cmd.OutOrStdout(), cmd.ErrOrStderr()
			return s.run(cmd.Context(), db)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&s.definition.Name, "name", "", "create or continue the subscription with this `name`, and keep it")
	flags.StringVar(&s.definition.From, "from", "beginning", fromUsage+"; only for a new subscription")
	flags.BoolVar(&s.definition.Deletes, "deletes", false, "also print deletes, with @deleted in their metadata")
	flags.BoolVar(&s.options.CloseWhenNoDocsLeft, "until-caught-up", false, "end when no documents are left")
	flags.StringVar((*string)(&s.options.Strategy), "strategy", string(client.OpenIfFree),
		"if there are other workers: OpenIfFree, WaitForFree, TakeOver or Concurrent")
	flags.IntVar(&s.options.MaxDocs, "max-docs", 0, "maximum number of documents in one batch (default: the server's)")
	return cli.Requires(access.WriteDatabase, "PUT /databases/{db}/subscriptions", cmd)
}

// parseStartPosition converts the value of --from to a start position of the API.
func parseStartPosition(text string) string {
	switch strings.ToLower(text) {
	case "beginning":
		return client.FromBeginning
	case "now":
		return client.FromNow
	}
	return text
}

// run prints documents until the subscription ends or fails. A signal or a closed output pipe is a
// normal way to stop, and not an error.
func (s *subscriber) run(ctx context.Context, db cli.Remote) error {
	// While SIGPIPE is being caught, writing to a closed pipe returns an error instead of killing
	// the process.
	sigpipe := make(chan os.Signal, 1)
	signal.Notify(sigpipe, syscall.SIGPIPE)
	defer signal.Stop(sigpipe)
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	// Restore default signal handling, so that a second Ctrl-C does not wait for the cleanup.
	context.AfterFunc(ctx, stop)
	go watchOutput(ctx, s.out, stop)

	address, _, _ := strings.Cut(db.BaseURL, "/databases/")
	store, err := client.Open(ctx, client.Config{URLs: []string{address}, Database: db.Name, HTTPClient: cli.HTTPClient(ctx)})
	if err == nil {
		err = s.consume(ctx, store)
		// Close returns unused HiLo ranges to the server. This client stores no documents and has
		// none, so the error does not matter.
		_ = store.Close(ctx)
	}
	if err == nil || ctx.Err() != nil || cli.IsBrokenPipe(err) {
		return nil
	}
	return cli.ExplainConnectionError(address, err)
}

// watchOutput calls stop when out is a pipe whose reader has exited, as in "rookery subscribe ... |
// head".
func watchOutput(ctx context.Context, out io.Writer, stop func()) {
	file, ok := out.(*os.File)
	for ok && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(outputCheckInterval):
			if cli.HasNoReader(file) {
				stop()
			}
		}
	}
}

// consume creates or resumes the subscription, and prints its batches. Without --name, it creates a
// temporary subscription, and deletes it before returning.
func (s *subscriber) consume(ctx context.Context, store *client.Store) error {
	var err error
	if s.definition.Name == "" {
		s.definition.Name = "temporary-" + strings.ToLower(rand.Text()[:12])
		_, err = store.Subscriptions().Create(ctx, s.definition)
		// Clean up unless the server rejected the request: an interrupted request may still have
		// created the subscription.
		if _, rejected := errors.AsType[*client.ServerError](err); !rejected {
			defer s.deleteTemporary(ctx, store)
		}
	} else {
		err = s.createOrResume(ctx, store.Subscriptions())
	}
	if err != nil {
		return err
	}
	s.options.OnRetry = func(err error) { fmt.Fprintf(s.stderr, "Retrying: %s\n", cli.OneLine(err.Error())) }
	terminal := cli.IsTerminal(s.out)
	return client.Consume(ctx, store, s.definition.Name, s.options, func(_ context.Context, b *client.Batch[json.RawMessage]) error {
		// Use the command's context, not the batch's, so that a lost connection does not cut off a
		// line.
		return writeCancelable(ctx, s.out, s.formatBatch(b, terminal))
	})
}

// createOrResume creates the named subscription if it does not exist. It refuses to change an
// existing subscription, because other workers may rely on it.
func (s *subscriber) createOrResume(ctx context.Context, subscriptions client.Subscriptions) error {
	requested := s.definition
	existing, err := subscriptions.State(ctx, requested.Name)
	_, missing := errors.AsType[*client.SubscriptionMissingError](err)
	switch {
	case missing && requested.Query != "":
		_, err = subscriptions.Create(ctx, requested)
	case err != nil:
	case cmp.Or(requested.Query, existing.Query) != existing.Query:
		err = fmt.Errorf("subscription %q has the query %q: leave out the query, or change it with rookery subscription update",
			existing.Name, existing.Query)
	case requested.Deletes && !existing.Deletes:
		err = fmt.Errorf("subscription %q does not deliver deletes: turn them on with rookery subscription update --deletes", existing.Name)
	}
	return err
}

func (s *subscriber) deleteTemporary(ctx context.Context, store *client.Store) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deleteTimeout)
	defer cancel()
	if err := store.Subscriptions().Delete(ctx, s.definition.Name); err != nil {
		fmt.Fprintf(s.stderr, "Subscription %s may be left: remove it with rookery subscription delete (%s)\n",
			s.definition.Name, cli.OneLine(err.Error()))
	}
}

// formatBatch returns the output for a batch, one line per document. If the subscription's script
// failed for a document, formatBatch omits the document and prints the error to s.stderr.
func (s *subscriber) formatBatch(b *client.Batch[json.RawMessage], terminal bool) []byte {
	var lines []byte
	for _, item := range b.Items {
		if item.Err != nil {
			fmt.Fprintf(s.stderr, "Skipped %q: %s\n", item.ID, cli.OneLine(item.Err.Error()))
			continue
		}
		lines = append(append(lines, item.JSON...), '\n')
	}
	if terminal {
		return cli.EscapeControls(lines)
	}
	return lines
}

// writeCancelable writes text to out. It returns soon after ctx is canceled, even if a stalled
// reader blocks the write. The blocked goroutine is left behind, since the process is about to
// exit.
func writeCancelable(ctx context.Context, out io.Writer, text []byte) error {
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
	case err := <-done: // Give the write a moment to finish, so that a batch that was printed is also acknowledged.
		return err
	case <-time.After(outputCheckInterval):
		return ctx.Err()
	}
}
