package taskapi

import (
	"cmp"
	"encoding/json"
	"maps"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

const validConnectionTypes = "Raven, Sql, Olap, ElasticSearch, Queue or Ai"

// readConnectionString reads the connection string in the body. It returns nil if the body is
// empty. Its errors never quote the body, which contains credentials.
func readConnectionString(r *web.Request) (*connection.String, error) {
	text, err := r.ReadBody()
	defer clear(text)
	if err != nil || len(text) == 0 {
		return nil, err
	}
	c, err := connection.Parse(text)
	if err != nil {
		return nil, err
	}
	if r.Audit != nil && c.ValidateStorable() == nil { // the audit log must show where the data goes
		r.Audit.Target = strings.TrimSpace(r.Audit.Target + " Type=" + string(c.Type) + " Target=" +
			strconv.Quote(web.Truncate(c.Location())))
	}
	return &c, nil
}

// readConnectionType reads the parameter "type". It returns "" if the parameter is absent or has
// the value "None", which also means that no type is specified.
func readConnectionType(r *web.Request) (string, error) {
	text := r.Params.Get("type")
	typ, ok := connection.ParseType(text)
	if !ok && text != "" && !strings.EqualFold(text, "None") {
		return "", &web.InvalidError{What: "parameter type", Value: text, Want: validConnectionTypes}
	}
	return string(typ), nil
}

// findRequestedConnection returns the name and type of the stored connection string that the
// request refers to. The name is in the parameter param, or else in the parameter "name". The
// request may omit the type if only one connection string has the name.
func (h *handler) findRequestedConnection(r *web.Request, param string) (name state.ConnectionName, err error) {
	if name.Name = cmp.Or(r.Params.Get(param), r.Params.Get("name")); name.Name == "" {
		return name, &web.InvalidError{What: "parameter " + param, Want: "the name of a connection string"}
	}
	if name.Type, err = readConnectionType(r); err != nil || name.Type != "" {
		return name, err
	}
	d, err := h.server.Record(r.HTTP.Context(), r.DBName)
	if err != nil {
		return name, err
	}
	for _, c := range d.ConnectionStrings {
		if !strings.EqualFold(c.Name, name.Name) {
			continue
		}
		if name.Type != "" {
			return name, &web.InvalidError{
				What: "parameter type", Want: name.Type + " or " + c.Type + ", as both have a connection string with that name",
			}
		}
		name.Type = c.Type
	}
	if name.Type == "" {
		return name, d.MissingConnectionError(name)
	}
	return name, nil
}

func (h *handler) putConnectionString(r *web.Request) error {
	c, err := readConnectionString(r)
	if err != nil {
		return err
	}
	if c == nil {
		return &web.InvalidError{What: "the request body", Want: "a connection string with Name and Type"}
	}
	// Programs for RavenDB store placeholders, and complete them later.
	o := ongoing.ConnectionOptions{ByOperator: r.Caller.May(access.Operate, ""), AllowIncomplete: r.FromOfficialClient()}
	result, err := h.ongoing.PutConnectionString(r.HTTP.Context(), r.RaftRequestID(), r.DBName, *c, o)
	if err != nil {
		return err
	}
	var warnings []string
	if err := c.Validate(); err != nil {
		warnings = []string{"tasks cannot use this connection string yet: " + err.Error()}
	}
	return r.JSON(struct {
		RaftCommandIndex uint64
		Warnings         []string `json:",omitempty"`
	}{result.Index, warnings})
}

// connectionUsage holds the information about a connection string that Rookery returns in addition
// to its definition.
type connectionUsage struct {
	Name, Type string
	Target     taskTarget
	UsedBy     []string
	ServerWide bool
}

// getConnectionStrings lists the connection strings, optionally filtered by type and name. The
// response contains each of them twice: its definition, with secrets masked, in a property for its
// type such as SqlConnectionStrings, and its connectionUsage in Results.
func (h *handler) getConnectionStrings(r *web.Request) error {
	typeFilter, err := readConnectionType(r)
	if err != nil {
		return err
	}
	d, err := h.server.Record(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	name := cmp.Or(r.Params.Get("connectionStringName"), r.Params.Get("name"))
	excluded := func(typ, candidate string) bool {
		return typeFilter != "" && typ != typeFilter || name != "" && !strings.EqualFold(name, candidate)
	}
	resp, usages := map[string]any{}, []connectionUsage{}
	for _, typ := range state.ConnectionTypes {
		byName := ongoing.RedactedConnections(d, typ)
		maps.DeleteFunc(byName, func(candidate string, _ json.RawMessage) bool { return excluded(typ, candidate) })
		resp[state.ConnectionStringsProperty(typ)] = byName
	}
	for _, c := range d.ConnectionStrings {
		if !excluded(c.Type, c.Name) {
			redacted := ongoing.RedactedConnection(d, c)
			driver, _ := redacted.Driver() // A stored connection string is listed even if its driver is unknown.
			usages = append(usages, connectionUsage{
				c.Name, c.Type,
				taskTarget{web.NilIfEmpty(driver), redacted.Location()},
				append([]string{}, d.TasksUsingConnection(c.ConnectionName)...), c.ServerWide,
			})
		}
	}
	resp["Results"] = usages
	return r.JSON(resp)
}

func (h *handler) deleteConnectionString(r *web.Request) error {
	name, err := h.findRequestedConnection(r, "connectionString")
	if err != nil {
		return err
	}
	result, err := h.ongoing.DeleteConnectionString(r.HTTP.Context(), r.RaftRequestID(), r.DBName, name)
	if err != nil {
		return err
	}
	return r.JSON(struct{ RaftCommandIndex uint64 }{result.Index})
}

// testConnectionString connects to the destination of a connection string, and responds with a
// report. It uses the connection string in the body or, if the body is empty, the stored connection
// string that the parameters name.
func (h *handler) testConnectionString(r *web.Request) (err error) {
	test := ongoing.ConnectionTest{ByOperator: r.Caller.May(access.Operate, "")}
	if text := r.Params.Get("taskType"); text != "" {
		kind, ok := state.FindOngoingKind(text)
		if test.Kind = kind.Name; !ok {
			return &web.InvalidError{What: "parameter taskType", Value: text, Want: "the type of a task, such as SqlEtl or Replication"}
		}
	}
	if test.AllowPlain, err = r.BoolParam("allowNonEncrypted"); err != nil {
		return err
	}
	if test.Sent, err = readConnectionString(r); err == nil && test.Sent == nil {
		test.Stored, err = h.findRequestedConnection(r, "name")
	}
	if err != nil {
		return err
	}
	report, err := h.ongoing.TestConnection(r.HTTP.Context(), r.DBName, test)
	if err != nil {
		return err
	}
	return r.JSON(report)
}
