package etldef

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// Error reports an invalid definition.
type Error struct {
	Member string // the property, such as Transforms[0].Collections; empty for the whole definition
	Reason string
}

func (e *Error) Kind() fault.Kind { return fault.Invalid }

func (e *Error) Error() string {
	if e.Member == "" {
		return "invalid ETL task: " + e.Reason
	}
	return fmt.Sprintf("invalid ETL task: %s: %s", e.Member, e.Reason)
}

func invalidf(property, format string, args ...any) error {
	return &Error{Member: property, Reason: fmt.Sprintf(format, args...)}
}

// Types returns the values of EtlType.
func Types() []connection.Type {
	return []connection.Type{connection.Raven, connection.SQL, connection.Olap, connection.ElasticSearch, connection.Queue}
}

// Parse parses a definition, and fills in defaults for omitted properties: QuoteTables and
// ParameterizeDeletes are true, and transforms are named "Script #1" and so on. EtlType may remain
// empty. The error is an *Error.
func Parse(text []byte) (Definition, error) {
	d := Definition{QuoteTables: true, ParameterizeDeletes: true}
	if err := json.Unmarshal(text, &d); err != nil {
		if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			return d, invalidf(typeErr.Field, "use %s, not %s", describeKind(typeErr.Type.Kind().String()), typeErr.Value)
		}
		return d, invalidf("", "%v", err)
	}
	if strings.EqualFold(string(d.EtlType), embeddingsEtlType) {
		err := d.parseEmbeddings(text)
		return d, err
	}
	if d.EtlType != "" {
		i := slices.IndexFunc(Types(), func(t connection.Type) bool { return strings.EqualFold(string(t), string(d.EtlType)) })
		if i < 0 {
			return d, invalidf("EtlType", "%.64q is not supported: use Raven, Sql, Olap, ElasticSearch, Queue or EmbeddingsGeneration", d.EtlType)
		}
		d.EtlType = Types()[i]
	}
	for i := range d.Transforms {
		d.Transforms[i].Name = cmp.Or(d.Transforms[i].Name, fmt.Sprintf("Script #%d", i+1))
	}
	return d, nil
}

// describeKind returns the JSON type expected for the given reflect.Kind, as a phrase for an error.
func describeKind(kind string) string {
	words := map[string]string{"string": "a string", "bool": "true or false", "int": "an integer", "slice": "an array"}
	return cmp.Or(words[kind], "an object")
}

// Schedule returns the task's cron expression, in UTC. It is empty for a task that runs
// continuously.
func (d *Definition) Schedule() string {
	if d.EtlType != connection.Olap {
		return ""
	}
	return cmp.Or(strings.TrimSpace(d.RunFrequency), "@hourly")
}

// Select returns the transform with the given name, ignoring case, or all transforms if name is
// empty. The error has kind fault.NotFound.
func (d *Definition) Select(name string) ([]Transform, error) {
	if name == "" {
		return d.Transforms, nil
	}
	var names []string
	for _, t := range d.Transforms {
		if strings.EqualFold(t.Name, name) {
			return []Transform{t}, nil
		}
		names = append(names, t.Name)
	}
	return nil, fault.Errorf(fault.NotFound,
		"transform %.200q does not exist: the task has %s",
		name, strings.Join(names, ", "))
}
