package withhold

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Placeholder replaces a withheld text.
const Placeholder = "(withheld: encrypted database)"

// Policy filters the diagnostics of one database. The zero value withholds nothing.
type Policy struct{ encrypted bool }

// For returns the policy of a database.
func For(d *state.Database) Policy { return Policy{encrypted: d.Encrypted} }

// ForName returns the policy of the named database, or the zero Policy if name is empty. A missing
// database counts as encrypted, because it may just have been deleted.
func ForName(st *state.State, name string) Policy {
	d, ok := st.Database(name)
	return Policy{encrypted: name != "" && (!ok || d.Encrypted)}
}

// Text filters a message or a document ID. An empty text stays empty.
func (p Policy) Text(text string) string {
	if p.encrypted && text != "" {
		return Placeholder
	}
	return text
}

// Value filters decoded JSON as a whole, because the names of its properties may be IDs too.
func (p Policy) Value(value any) any {
	if p.encrypted && value != nil && value != "" {
		return Placeholder
	}
	return value
}

// ErrorText filters the message of err, which may be nil. It keeps a cause from the file system or
// the network, which names only paths and addresses.
func (p Policy) ErrorText(err error) string {
	if err == nil {
		return ""
	}
	if !p.encrypted {
		return err.Error()
	}
	if cause, ok := errors.AsType[*fs.PathError](err); ok {
		return cause.Error()
	}
	if cause, ok := errors.AsType[*net.OpError](err); ok {
		return cause.Error()
	}
	return Placeholder
}

// Logger returns a logger that filters the attribute "err", and any other that holds an error.
func (p Policy) Logger(log *slog.Logger) *slog.Logger {
	if !p.encrypted {
		return log
	}
	return slog.New(handler{Handler: log.Handler(), policy: p})
}

type handler struct {
	slog.Handler
	policy Policy
}

func (h handler) Handle(ctx context.Context, r slog.Record) error {
	filtered := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		filtered.AddAttrs(h.filter(a))
	}
	return h.Handler.Handle(ctx, filtered)
}

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	filtered := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		filtered[i] = h.filter(a)
	}
	return handler{Handler: h.Handler.WithAttrs(filtered), policy: h.policy}
}

func (h handler) WithGroup(name string) slog.Handler {
	return handler{Handler: h.Handler.WithGroup(name), policy: h.policy}
}

func (h handler) filter(a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		return slog.String(a.Key, h.policy.ErrorText(err))
	}
	if a.Key == "err" {
		return slog.String(a.Key, Placeholder)
	}
	return a
}
