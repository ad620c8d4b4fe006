package clusterapi

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/dbrecord"
	"github.com/rookerydb/rookery/internal/server/dbsettings"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// getDatabases returns a page of the databases that the caller may read, in sorted order.
func (h *handler) getDatabases(r *web.Request) error {
	start, err := r.IntParam("start", 0)
	if err != nil {
		return err
	}
	pageSize, err := r.IntParam("pageSize", int(web.MaxInt))
	if err != nil {
		return err
	}
	namesOnly, err := r.BoolParam("namesOnly")
	if err != nil {
		return err
	}
	r.Str(`{"Databases":[`)
	readable, written := 0, 0
	st := h.server.Cluster().State()
	for db := range st.Databases() {
		if !r.Caller.May(access.ReadDatabase, db.Name) {
			continue
		}
		if readable++; readable <= start {
			continue
		}
		if written == pageSize {
			break
		}
		if written > 0 {
			r.Str(`,`)
		}
		written++
		if namesOnly {
			r.Quote(db.Name)
		} else {
			writeDatabaseEntry(r.Response, db, h.backupSummaryJSON(st, db))
		}
	}
	r.Str(`]}`)
	return nil
}

func writeDatabaseEntry(r *web.Response, db *state.Database, backupSummaryJSON []byte) {
	r.Str(`{"Name":`)
	r.Quote(db.Name)
	r.Str(`,"Disabled":`)
	r.Bool(db.Disabled)
	r.Str(`,"IsEncrypted":`)
	r.Bool(db.Encrypted)
	r.Str(`,"LockMode":`)
	r.Quote(string(db.LockMode))
	r.Str(`,"ConsistencyMode":`)
	r.Quote(db.ConsistencyMode())
	r.Str(`,"SurvivesNodeLoss":`)
	r.Bool(survivesNodeLoss(db))
	r.Str(`,"Backup":`)
	r.Raw(backupSummaryJSON)
	r.Str(`,"NodesTopology":`)
	r.Buf = db.AppendRestore(db.Topology.AppendJSON(r.Buf))
	r.Str(`}`)
}

// survivesNodeLoss reports whether a complete replica of db is left after the loss of any one node.
// Promotables and rehabs do not count, since they lack data.
func survivesNodeLoss(db *state.Database) bool { return len(db.Topology.Members) > 1 }

// getDatabaseRecord returns the record of the database in the query parameter "name". A database
// record is the JSON object in the cluster state that defines a database: its topology, settings,
// indexes and so on. If there is none, getDatabaseRecord responds with 404, which clients turn into
// null.
func (h *handler) getDatabaseRecord(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the database's name"}
	}
	db, ok := h.server.Cluster().State().Database(name)
	if !ok {
		return fault.Errorf(fault.NotFound, "database %q does not exist", name)
	}
	writeDatabaseRecord(r.Response, withSingleIndexingModes(r, h.withCompleteTimeSeries(r, db)))
	return nil
}

// writeDatabaseRecord writes the record of db as clients see it: the secrets of tasks and
// connection strings are masked, and the index definitions have the form that clients expect.
func writeDatabaseRecord(r *web.Response, db *state.Database) {
	db = db.WithIndexHistory(index.ClientHistoryJSON)
	indexes := db.Field("Indexes")
	if indexes != nil {
		indexes = index.ClientDefinitionsJSON(indexes)
	}
	r.Buf = server.WithRedactedTasks(db).AppendRecord(r.Buf, indexes)
}

// withCompleteTimeSeries returns db with the defaults of its time series configuration filled in,
// if r is from an official client. These clients fail on a missing list or policy, and a
// configuration that was put as part of a record is stored as it was sent.
func (h *handler) withCompleteTimeSeries(r *web.Request, db *state.Database) *state.Database {
	stored := db.Field("TimeSeries")
	if len(stored) == 0 || string(stored) == "null" || !r.FromOfficialClient() {
		return db
	}
	complete, err := dbdef.CheckPolicy(h.env, "time-series", stored)
	if err != nil {
		return db // The client must be able to read an invalid configuration in order to correct it.
	}
	return db.WithField("TimeSeries", complete)
}

// getDatabaseRecordByPath returns the record of the database named in the URL path.
func (h *handler) getDatabaseRecordByPath(r *web.Request) error {
	db, ok := h.server.Cluster().State().Database(r.DBName)
	if !ok {
		return &state.DatabaseMissingError{Name: r.DBName}
	}
	writeDatabaseRecord(r.Response, withSingleIndexingModes(r, h.withCompleteTimeSeries(r, db)))
	return nil
}

// putDatabase creates a database. If the ETag header holds the etag of a record, it updates that
// record instead.
func (h *handler) putDatabase(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the database's name"}
	}
	record, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	factor, err := r.IntParam("replicationFactor", 0)
	if err != nil {
		return err
	}
	force, err := r.BoolParam("force")
	if err != nil {
		return err
	}
	etag, isUpdate := recordEtag(r.Header)
	var stored *state.Database
	if isUpdate {
		if stored, err = h.recordWithEtag(r.HTTP.Context(), name, etag); err != nil {
			return err
		}
	}
	// If the etag is stale or the database is gone, there is nothing to validate against. The
	// cluster will reject the update, unless it is a retry of an update that was already applied.
	var checked dbrecord.Result
	if !isUpdate || stored != nil {
		checked, err = h.checkRecord(r, dbrecord.Request{Name: name, Record: record, ReplicationFactor: factor, Stored: stored})
		if err != nil {
			return err
		}
		record = checked.Record
	}
	if stored != nil {
		if r.FromOfficialClient() {
			record = restoreIndexingModes(record, stored)
		}
		req := dbsettings.Request{Database: name, Force: force}
		if record, err = h.server.DatabaseSettings().PrepareRecord(r.HTTP.Context(), req, stored, record); err != nil {
			return err
		}
	}
	var result cluster.Result
	if isUpdate {
		result, err = h.server.UpdateDatabase(r.HTTP.Context(), r.RaftRequestID(), state.UpdateDatabase{
			Name: name, Record: record, Expected: etag,
		})
	} else {
		result, err = h.server.CreateDatabase(r.HTTP.Context(), r.RaftRequestID(), state.CreateDatabase{
			Name: name, Record: record, ReplicationFactor: checked.ReplicationFactor,
		})
	}
	if err != nil {
		return err
	}
	h.logIgnoredProperties(name, checked.Warnings)
	if !isUpdate {
		checked.Warnings = append(checked.Warnings, h.server.DatabaseSettings().StartWarnings(r.HTTP.Context(), name)...)
	}
	return h.writeDatabaseResult(r, name, result, checked.Warnings...)
}

// recordWithEtag returns the record of the named database if it has the given etag, and otherwise
// nil.
func (h *handler) recordWithEtag(ctx context.Context, name string, etag uint64) (*state.Database, error) {
	c := h.server.Cluster()
	if stored, ok := c.State().Database(name); ok && stored.Etag == etag {
		return stored, nil
	}
	// The client may have read the record from a node that is ahead of this one.
	ctx, cancel := context.WithTimeout(ctx, h.server.Config().Cluster.OperationTimeout)
	defer cancel()
	err := c.Barrier(ctx)
	if stored, ok := c.State().Database(name); ok && stored.Etag == etag {
		return stored, nil
	}
	return nil, err
}

// checkRecord validates a database record with dbrecord.Check. It first completes req with the
// server's settings, the validation callbacks and, for an update, the clients' view of req.Stored.
func (h *handler) checkRecord(r *web.Request, req dbrecord.Request) (dbrecord.Result, error) {
	if req.Stored != nil {
		req.ClientView = server.WithRedactedTasks(req.Stored)
		req.ClientIndexes = index.ClientDefinitionsJSON(req.Stored.Field("Indexes"))
	}
	req.NodeCount = len(h.server.Cluster().State().Nodes)
	req.Config = h.server.Config()
	req.CheckPolicy = func(property string, value []byte) error {
		for policyName, policyProperty := range dbdef.PolicyFields {
			if policyProperty == property {
				_, err := dbdef.CheckPolicy(h.env, policyName, value)
				return err
			}
		}
		return nil
	}
	req.CheckDefinition = h.definitionChecker(r.HTTP.Context(), req.Record)
	return dbrecord.Check(req)
}

// definitionChecker returns a function that validates the index, analyzer and sorter definitions in
// record, in the same way as the routes that store them individually. The function checks one
// definition: property is the property of the record that contains it, such as "Indexes", name is
// its key there, and value is its JSON text.
func (h *handler) definitionChecker(ctx context.Context, record []byte) func(property, name string, value []byte) error {
	// Indexes can use both the server-wide analyzers and the analyzers in the record. Malformed
	// analyzers are left out.
	var inRecord struct{ Analyzers map[string]state.Code }
	analyzers := map[string]state.Code{}
	_ = json.Unmarshal(record, &inRecord)
	_ = json.Unmarshal(h.server.Cluster().State().Code(nil, state.Analyzers), &analyzers)
	maps.Copy(analyzers, inRecord.Analyzers)

	return func(property, name string, value []byte) error {
		switch property {
		case "AutoIndexes":
			_, err := index.ParseAutoDefinition(value)
			return err
		case "Indexes":
			d, err := index.ParseDefinition(value)
			if err != nil {
				return err
			}
			if !strings.EqualFold(d.Name, name) {
				return &index.DefinitionError{Name: d.Name, Reason: "its key in Indexes must be its name"}
			}
			return index.CheckDefinition(d, state.MustMarshal(analyzers), h.server.Scripts())
		}
		var c state.Code
		if json.Unmarshal(value, &c) != nil || c.Code == "" || name == "" || !strings.EqualFold(c.Name, name) {
			return &web.InvalidError{What: "the definition", Want: "an object with Code, and with its key as Name"}
		}
		if property == string(state.Analyzers) {
			return index.CheckAnalyzer(name, c.Code)
		}
		return query.CheckSorter(ctx, h.server.Scripts(), name, c.Code)
	}
}

// logIgnoredProperties logs the parts of a record that have no effect, because client libraries do
// not show warnings.
func (h *handler) logIgnoredProperties(database string, warnings []string) {
	if len(warnings) > 0 {
		h.log.Warn("parts of a database record have no effect", "db", database, "warnings", warnings)
	}
}

// writeDatabaseResult writes the response for a database that was created or changed.
func (h *handler) writeDatabaseResult(r *web.Request, name string, result cluster.Result, warnings ...string) error {
	st := h.server.Cluster().State()
	db, ok := st.Database(name)
	if !ok {
		return &state.DatabaseMissingError{Name: name} // deleted in the meantime
	}
	r.Status = http.StatusCreated
	r.IntField(`{"RaftCommandIndex":`, int64(result.Index))
	r.Str(`,"Name":`)
	r.Quote(db.Name)
	r.Str(`,"Topology":`)
	r.Buf = db.Topology.AppendJSON(r.Buf)
	r.Str(`,"NodesAddedTo":[`)
	for i, tag := range db.Topology.Members {
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(h.nodeURL(r, st, tag))
	}
	r.Str(`]`)
	r.Warnings(warnings)
	r.Str(`}`)
	return nil
}

// recordEtag returns the record etag in the ETag header, and whether there is one. To create a
// database, clients send no header or the word "undefined".
func recordEtag(header http.Header) (uint64, bool) {
	n, err := strconv.ParseUint(web.Unquote(web.FirstValue(header["Etag"])), 10, 64)
	return n, err == nil && n > 0
}

// deleteExisting runs cmd. For the official clients, it leaves out the databases that do not exist,
// because their programs list databases and then delete them, while others may do the same.
func (h *handler) deleteExisting(
	r *web.Request, cmd state.DeleteDatabases, timeout time.Duration,
) (result cluster.Result, pending []string, err error) {
	for requestID := r.RaftRequestID(); ; requestID = "" { // The cluster remembers the refusal of an ID.
		result, pending, err = h.server.DeleteDatabases(r.HTTP.Context(), requestID, cmd, timeout)
		if !web.IsError[*state.DatabaseMissingError](err) || !r.FromOfficialClient() || len(cmd.FromNodes) > 0 {
			return result, pending, err
		}
		current := h.server.Cluster().State()
		remaining := slices.DeleteFunc(slices.Clone(cmd.Names), func(name string) bool {
			_, exists := current.Database(name)
			return !exists
		})
		switch len(remaining) {
		case 0:
			return cluster.Result{}, nil, nil
		case len(cmd.Names):
			return result, pending, err
		}
		cmd.Names = remaining
	}
}

// deleteDatabases deletes databases, and waits until all reachable nodes have removed their
// replicas, or until the timeout in the request has passed. PendingDeletes in the response lists
// the nodes that still have a replica.
func (h *handler) deleteDatabases(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	var cmd state.DeleteDatabases
	if cmd.HardDelete, err = web.BoolField(body, "HardDelete"); err != nil {
		return err
	}
	if cmd.Names, err = databaseNamesField(body); err != nil {
		return err
	}
	if cmd.FromNodes, err = fromNodesField(body); err != nil {
		return err
	}
	result, pending, err := h.deleteExisting(r, cmd, confirmationTimeout(body))
	if err != nil {
		return err
	}
	raftIndex := int64(-1) // stays -1 if lock modes prevented every deletion
	for _, o := range result.Outcomes {
		if o.Done {
			raftIndex = int64(result.Index)
		}
	}
	r.IntField(`{"RaftCommandIndex":`, raftIndex)
	r.Str(`,"PendingDeletes":[`)
	for i, tag := range pending {
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(tag)
	}
	r.Str(`]}`)
	return nil
}

// confirmationTimeout reads the property TimeToWaitForConfirmation, and returns 0 if it is absent.
// The value is a time span or a number of milliseconds. One client sends nanoseconds, so a number
// that is implausibly large for milliseconds is read as nanoseconds.
func confirmationTimeout(v jsondoc.Value) time.Duration {
	const nanosecondsThreshold = 100_000_000
	f, ok := v.Field("TimeToWaitForConfirmation")
	if !ok {
		return 0
	}
	if f.Kind() == jsondoc.String {
		span, _ := timespan.Parse(f.Str())
		return span
	}
	n, ok := f.Int64()
	switch {
	case !ok || n <= 0:
		return 0
	case n >= nanosecondsThreshold:
		return timespan.FromUnits(n, time.Nanosecond)
	}
	return time.Duration(n) * time.Millisecond
}

// databaseNamesField reads the property DatabaseNames, which the official Python client spells
// DatabasesNames.
func databaseNamesField(v jsondoc.Value) ([]string, error) {
	_, hasStandard := v.Field("DatabaseNames")
	if _, hasVariant := v.Field("DatabasesNames"); hasVariant && !hasStandard {
		return namesField(v, "DatabasesNames")
	}
	return namesField(v, "DatabaseNames")
}

// namesField reads a property that must be a non-empty array of strings.
func namesField(v jsondoc.Value, name string) ([]string, error) {
	f, err := web.ArrayField(v, name, "names")
	if err != nil {
		return nil, err
	}
	if f.Len() == 0 {
		return nil, web.FieldError(name, f, "at least one name")
	}
	return stringItems(f, name)
}

// fromNodesField reads the property FromNodes, which clients send as null, one tag, or an array of
// tags.
func fromNodesField(v jsondoc.Value) ([]string, error) {
	f, ok := v.Field("FromNodes")
	switch {
	case !ok || f.Kind() == jsondoc.Null:
		return nil, nil
	case f.Kind() == jsondoc.String:
		return []string{f.Str()}, nil
	case f.Kind() == jsondoc.Array:
		return stringItems(f, "FromNodes")
	}
	return nil, &web.InvalidError{What: "property FromNodes of the body", JSON: web.Truncate(string(f.Raw())), Want: "node tags"}
}

// stringItems returns the items of list, which must all be strings. name is used in errors.
func stringItems(list jsondoc.Value, name string) ([]string, error) {
	if list.Len() > namesMax {
		return nil, &web.InvalidError{
			What: "the length of " + name, Value: strconv.Itoa(list.Len()), Want: "at most " + strconv.Itoa(namesMax),
		}
	}
	out := make([]string, 0, list.Len())
	for item := range list.Items() {
		if item.Kind() != jsondoc.String {
			return nil, &web.InvalidError{What: "an entry of " + name, JSON: web.Truncate(string(item.Raw())), Want: "a string"}
		}
		out = append(out, item.Str())
	}
	return out, nil
}

func (h *handler) enableDatabases(r *web.Request) error { return h.setDisabled(r, false) }

func (h *handler) disableDatabases(r *web.Request) error { return h.setDisabled(r, true) }

// setDisabled disables or enables databases. A database that does not exist is reported as a
// failure in the response, and does not affect the others.
func (h *handler) setDisabled(r *web.Request, disabled bool) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	names, err := databaseNamesField(body)
	if err != nil {
		return err
	}
	result, err := h.server.SetDisabled(r.HTTP.Context(), r.RaftRequestID(), state.SetDisabled{Names: names, Disabled: disabled})
	if err != nil {
		return err
	}
	r.Str(`{"Status":[`)
	for i, o := range result.Outcomes {
		if i > 0 {
			r.Str(`,`)
		}
		r.Str(`{"Name":`)
		r.Quote(o.Name)
		r.Str(`,"Success":`)
		r.Bool(o.Done)
		r.Str(`,"Disabled":`)
		r.Bool(disabled && o.Done)
		r.Str(`,"Reason":`)
		r.Quote(o.Reason)
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}

// setDatabaseLock sets the lock mode, which protects against deletion, of the named databases. It
// changes all of them or none.
func (h *handler) setDatabaseLock(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	names, err := databaseNamesField(body)
	if err != nil {
		return err
	}
	mode, err := web.StringField(body, "Mode")
	if err != nil {
		return err
	}
	_, err = h.server.SetLockMode(r.HTTP.Context(), r.RaftRequestID(), state.SetLockMode{
		Names: names, Mode: state.LockMode(mode),
	})
	if err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// putSettings replaces the settings of a database; see dbsettings.Service.Put.
func (h *handler) putSettings(r *web.Request) error {
	settings, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	parsed, err := state.ParseSettings(settings)
	if err != nil {
		return &web.InvalidError{What: "the body", Want: "an object of strings: " + err.Error()}
	}
	if _, err := h.server.Config().ForDatabase(parsed); err != nil {
		return err
	}
	force, err := r.BoolParam("force")
	if err != nil {
		return err
	}
	err = h.env.WithRecordEtag(r, func(expected uint64) error {
		req := dbsettings.Request{Database: r.DBName, ID: r.RaftRequestID(), Expected: expected, Force: force}
		return h.server.DatabaseSettings().Put(r.HTTP.Context(), req, settings)
	})
	if err != nil {
		return err
	}
	if warnings := config.IgnoredSettingWarnings(parsed); len(warnings) > 0 {
		h.logIgnoredProperties(r.DBName, warnings)
		r.SetHeader("Rookery-Warning", strings.Map(web.SanitizeHeaderRune, joinWarnings(warnings)))
	}
	r.NoContent()
	return nil
}

// joinWarnings joins warnings into a header value. It truncates the result, because proxies limit
// headers to a few KiB.
func joinWarnings(warnings []string) string {
	const bytesMax = 2 << 10
	text := strings.Join(warnings, "; ")
	if len(text) > bytesMax {
		text = strings.ToValidUTF8(text[:bytesMax], "") + "..."
	}
	return text
}

// backupSummary is the backup status of one database in the list of databases. HasSchedule is true
// if at least one backup task is enabled, LastProven is when a restore drill last passed, and
// Warning is the first of the database's backup warnings.
type backupSummary struct {
	HasSchedule bool
	LastProven  *time.Time
	Warning     *string
}

func (h *handler) backupSummaryJSON(st *state.State, d *state.Database) []byte {
	status := h.backups.SavedStatus(st, d)
	summary := backupSummary{HasSchedule: status.HasSchedule, LastProven: web.NilIfZero(status.LastProven)}
	if len(status.Warnings) > 0 {
		summary.Warning = &status.Warnings[0].Text
	}
	return state.MustMarshal(summary)
}
