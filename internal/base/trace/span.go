package trace

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Kind is the role of a span. The values are the same as in OTLP.
type Kind uint8

// The kinds of spans.
const (
	Internal Kind = 1 // work within this process
	Server   Kind = 2 // serves a request of another process
	Client   Kind = 3 // waits for another process
)

// Attribute keys from the semantic conventions of OpenTelemetry.
const (
	DatabaseKey   = "db.namespace"
	CollectionKey = "db.collection.name"
	OperationKey  = "db.operation.name"
	QueryTextKey  = "db.query.text"
)

// Attribute is a property of a span. It must contain no secret, document ID or document value.
type Attribute struct {
	Key    string
	Text   string
	Number int64 // the value if Text is empty
}

// Span is one operation of a sampled trace. Child and Context are safe for concurrent use; the other
// methods are for the span's owner, and do nothing after End. The fields are for the exporter.
type Span struct {
	Name               string
	Kind               Kind
	Parent             SpanID // zero for the root of a trace
	StartedAt, EndedAt time.Time
	Attributes         []Attribute
	ErrorType          string // empty if the operation succeeded

	tracer   *Tracer
	context  SpanContext
	children atomic.Int64
	ended    bool
}

type contextKey struct{}

// NewContext returns a context that carries s. If s is nil, it returns ctx.
func NewContext(ctx context.Context, s *Span) context.Context {
	if s == nil {
		return ctx
	}
	return context.WithValue(ctx, contextKey{}, s)
}

// FromContext returns the span that ctx carries, or nil.
func FromContext(ctx context.Context) *Span {
	s, _ := ctx.Value(contextKey{}).(*Span)
	return s
}

// IDFromContext returns the trace ID of the span that ctx carries, or "".
func IDFromContext(ctx context.Context) string {
	if s := FromContext(ctx); s != nil {
		return s.context.TraceID.String()
	}
	return ""
}

// Context returns the identity of s, or the zero value if s is nil.
func (s *Span) Context() SpanContext {
	if s == nil {
		return SpanContext{}
	}
	return s.context
}

// Child starts a span within s. It returns nil if s is nil or has too many children.
func (s *Span) Child(name string) *Span {
	if s == nil || s.children.Add(1) > childrenMax {
		return nil
	}
	return s.tracer.start(s.context, name, Internal)
}

func (s *Span) isOpen() bool { return s != nil && !s.ended }

// SetString adds an attribute, unless the value is empty.
func (s *Span) SetString(key, value string) {
	if s.isOpen() && value != "" {
		// The copy keeps a queued span from retaining a large request.
		s.Attributes = append(s.Attributes, Attribute{Key: key, Text: strings.Clone(value[:min(len(value), valueBytesMax)])})
	}
}

// SetInt adds an attribute.
func (s *Span) SetInt(key string, value int64) {
	if s.isOpen() {
		s.Attributes = append(s.Attributes, Attribute{Key: key, Number: value})
	}
}

// Fail marks the operation as failed. The type must be one of a small set of constants.
func (s *Span) Fail(errorType string) {
	if s.isOpen() {
		s.ErrorType = errorType
	}
}

// End finishes the span and queues it, without blocking. If err is not nil, the span gets its kind,
// but not its message, which may quote a document.
func (s *Span) End(err error) {
	if !s.isOpen() {
		return
	}
	if err != nil {
		s.ErrorType = fault.Of(err).String()
	}
	s.ended = true
	s.EndedAt = s.tracer.now()
	select {
	case s.tracer.finished <- s:
	default:
		s.tracer.CountDropped(1)
	}
}
