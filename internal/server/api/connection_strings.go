package api

import (
	"cmp"
	"encoding/json"
	"maps"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

const connectionTypesWanted = "Raven, Sql, Olap, ElasticSearch or Queue"

// readConnectionString reads the body, and returns nil if there is none. Its errors do not quote that, since it has credentials.
func (r *request) readConnectionString() (*connection.String, error) {
	text, err := r.readBody()
	defer clear(text)
	if err != nil || len(text) == 0 {
		return nil, err
	}
	c, err := connection.Parse(text)
	if err != nil {
		return nil, err
	}
	if r.audit != nil && c.Validate() == nil { // where the data goes is what an auditor wants to know
		r.audit.Target = strings.TrimSpace(r.audit.Target + " Type=" + string(c.Type) + " Target=" + strconv.Quote(clip(c.Location())))
	}
	return &c, nil
}

// connectionType reads the parameter type, which may be missing.
func (r *request) connectionType() (string, error) {
	text := r.params.get("type")
	of, ok := connection.ParseType(text)
	if !ok && text != "" && !strings.EqualFold(text, "None") {
		return "", &invalidError{what: "parameter type", value: text, want: connectionTypesWanted}
	}
	return string(of), nil
}

// namedConnection reads which stored string a request is about. The type may be left out where only one has the name.
func (h *handler) namedConnection(r *request, param string) (name state.ConnectionName, err error) {
	if name.Name = cmp.Or(r.params.get(param), r.params.get("name")); name.Name == "" {
		return name, &invalidError{what: "parameter " + param, want: "the name of a connection string"}
	}
	if name.Type, err = r.connectionType(); err != nil || name.Type != "" {
		return name, err
	}
	d, err := h.server.Record(r.http.Context(), r.dbName)
	if err != nil {
		return name, err
	}
	for _, c := range d.ConnectionStrings {
		if !strings.EqualFold(c.Name, name.Name) {
			continue
		}
		if name.Type != "" {
			return name, &invalidError{what: "parameter type", want: name.Type + " or " + c.Type + ", as both have a connection string with that name"}
		}
		name.Type = c.Type
	}
	if name.Type == "" {
		return name, d.MissingConnection(name)
	}
	return name, nil
}

func (h *handler) putConnectionString(r *request) error {
	c, err := r.readConnectionString()
	if err != nil {
		return err
	}
	if c == nil {
		return &invalidError{what: "the request body", want: "a connection string with Name and Type"}
	}
	result, err := h.server.PutConnectionString(r.http.Context(), r.raftRequestID(), r.dbName, *c, r.caller.May(isOperator, ""))
	if err != nil {
		return err
	}
	return r.json(struct{ RaftCommandIndex uint64 }{result.Index})
}

// connectionUse is what Rookery tells of a connection string besides.
type connectionUse struct {
	Name, Type string
	Target     taskTarget
	UsedBy     []string
	ServerWide bool
}

func (h *handler) getConnectionStrings(r *request) error {
	wanted, err := r.connectionType()
	if err != nil {
		return err
	}
	d, err := h.server.Record(r.http.Context(), r.dbName)
	if err != nil {
		return err
	}
	name := cmp.Or(r.params.get("connectionStringName"), r.params.get("name"))
	isOther := func(of, called string) bool {
		return wanted != "" && of != wanted || name != "" && !strings.EqualFold(name, called)
	}
	told, uses := map[string]any{}, []connectionUse{}
	for _, of := range state.ConnectionTypes {
		named := server.ShownConnections(d, of)
		maps.DeleteFunc(named, func(called string, _ json.RawMessage) bool { return isOther(of, called) })
		told[state.RecordConnections(of)] = named
	}
	for _, c := range d.ConnectionStrings {
		if !isOther(c.Type, c.Name) {
			shown := server.ShownConnection(d, c)
			driver, _ := shown.Driver() // it is stored nevertheless
			uses = append(uses, connectionUse{c.Name, c.Type, taskTarget{optional(driver), shown.Location()}, append([]string{}, d.UsersOf(c.ConnectionName)...), c.ServerWide})
		}
	}
	told["Results"] = uses
	return r.json(told)
}

func (h *handler) deleteConnectionString(r *request) error {
	name, err := h.namedConnection(r, "connectionString")
	if err != nil {
		return err
	}
	result, err := h.server.DeleteConnectionString(r.http.Context(), r.raftRequestID(), r.dbName, name)
	if err != nil {
		return err
	}
	return r.json(struct{ RaftCommandIndex uint64 }{result.Index})
}

func (h *handler) testConnectionString(r *request) (err error) {
	test := server.ConnectionTest{ByOperator: r.caller.May(isOperator, "")}
	if text := r.params.get("taskType"); text != "" {
		kind, ok := state.FindOngoingKind(text)
		if test.Kind = kind.Name; !ok {
			return &invalidError{what: "parameter taskType", value: text, want: "the type of a task, such as SqlEtl or Replication"}
		}
	}
	if test.AllowPlain, err = r.boolParam("allowNonEncrypted"); err != nil {
		return err
	}
	if test.Sent, err = r.readConnectionString(); err == nil && test.Sent == nil {
		test.Stored, err = h.namedConnection(r, "name")
	}
	if err != nil {
		return err
	}
	report, err := h.server.TestConnection(r.http.Context(), r.dbName, test)
	if err != nil {
		return err
	}
	return r.json(report)
}
