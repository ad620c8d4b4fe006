package ongoing

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/taskdef"
)

// propertyMap holds the JSON properties of a definition, by name.
type propertyMap taskdef.Properties

func parseProperties(text []byte) propertyMap { return propertyMap(taskdef.DecodeProperties(text)) }

// take decodes the named property into value, and removes it from m.
func (m propertyMap) take(name string, value any) error {
	return taskdef.Properties(m).Take(name, value)
}

func (m propertyMap) set(name string, value any) { taskdef.Properties(m).Set(name, value) }

// Parse reads a Change for a task of this kind from a client's JSON. See taskdef.Parse.
func Parse(kind string, text []byte) (Change, error) {
	t, err := taskdef.Parse(kind, text)
	return Change{
		Kind: t.Kind, ID: t.ID, Name: t.Name, Definition: t.Definition, Secrets: t.Secrets,
		ConnectionString: t.ConnectionString, Disabled: t.Disabled, Mentor: t.Mentor, Pinned: t.Pinned,
	}, err
}

// TaskJSON returns a task as clients see it in the database record, with masks in place of secrets.
func TaskJSON(d *state.Database, t state.OngoingTask) json.RawMessage { return taskdef.JSON(d, t) }

// ETLKind returns the kind of the ETL task in text, from its EtlType or else from the type of its
// connection string.
func ETLKind(d *state.Database, text []byte) (string, error) {
	properties, err := taskdef.ParseProperties(text)
	var etlType, name string
	if err == nil {
		err = errors.Join(properties.Take("EtlType", &etlType), properties.Take("ConnectionStringName", &name))
	}
	if err != nil {
		return "", err
	}
	for _, kind := range state.OngoingKinds {
		_, connectionExists := d.ConnectionString(state.ConnectionName{Type: kind.ConnectionType, Name: name})
		if kind.IsEtl && (strings.EqualFold(etlType, kind.EtlType()) || etlType == "" && connectionExists) {
			return kind.Name, nil
		}
	}
	if etlType == "" && name != "" {
		return "", d.MissingConnectionError(state.ConnectionName{Name: name})
	}
	if etlType == "" {
		return state.RavenEtlKind, nil // older clients omit EtlType only for this kind
	}
	return "", &state.InvalidCommandError{
		Field: "EtlType", Reason: fmt.Sprintf("is %q: use Raven, Sql, Olap, ElasticSearch, Queue or EmbeddingsGeneration", etlType),
	}
}

// StoredJSON returns what TaskJSON would return after change was put. That can differ from the JSON
// in change, because the Check hook of a kind may complete a definition. If change is invalid, the
// result contains its definition as sent.
func (s *Service) StoredJSON(d *state.Database, change Change) json.RawMessage {
	cmd, err := s.preparePut(d, change)
	if err != nil {
		kind, _ := state.FindOngoingKind(change.Kind)
		cmd.Task = state.OngoingTask{
			Kind: change.Kind, Name: change.Name, Definition: change.Definition,
			ConnectionString: state.ConnectionName{Type: kind.ConnectionType, Name: change.ConnectionString},
		}
	}
	return TaskJSON(d, cmd.Task)
}

// RedactedConnection returns a connection string of d as clients read it, with masks in place of
// secrets. With a server-wide connection string, each database connects to the remote database that
// has the same name, so the result's Database is set to the name of d, unless d is nil.
func RedactedConnection(d *state.Database, stored state.ConnectionString) connection.String {
	c, _ := connection.Parse(stored.Definition) // an invalid connection string is reported when it is used
	if c.Name = stored.Name; stored.ServerWide && d != nil {
		c.Database = d.Name
	}
	return c
}
