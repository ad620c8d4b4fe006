package dbrecord

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
)

// Request holds a record to check, and the state to check it against.
type Request struct {
	Name   string          // name of the database
	Record json.RawMessage // a JSON object, or empty
	// ReplicationFactor is the HTTP request's parameter of that name, or 0 if it is absent.
	ReplicationFactor int
	// NodeCount is the number of nodes in the cluster.
	NodeCount int
	// Stored is the database whose record is being replaced. ClientView is the same database as
	// clients read it, with its tasks included in the record. Both are nil for a new database.
	Stored, ClientView *state.Database
	// ClientIndexes is the stored property Indexes as clients read it, with the defaults filled in.
	ClientIndexes []byte
	// Config holds the node's settings, against which the database's own settings are checked.
	Config config.Config
	// CheckPolicy validates a property that this version implements, such as Revisions. It returns
	// nil for a property that it does not know.
	CheckPolicy func(property string, value []byte) error
	// CheckDefinition validates the entry with the given name in Indexes, AutoIndexes, Analyzers or
	// Sorters.
	CheckDefinition func(property, name string, value []byte) error
}

// Result describes a record that may be stored.
type Result struct {
	// Warnings describe the parts that have no effect, but are no reason to reject the record.
	Warnings []string
	// ReplicationFactor comes from the request if it has one, and otherwise from the record's
	// topology.
	ReplicationFactor int
	// Record must be stored in place of the record in the request.
	Record json.RawMessage
}

// UnsupportedError reports a part of a record that enables something, but would have no effect in
// this version.
type UnsupportedError struct {
	Property string
	Feature  string
	Remedy   string // what the user should do; empty means "remove the property"
}

func (e *UnsupportedError) Kind() fault.Kind { return fault.Invalid }

func (e *UnsupportedError) Error() string {
	remedy := cmp.Or(e.Remedy, "remove the property")
	return fmt.Sprintf("this version does not support %s (property %s of the database record): %s", e.Feature, e.Property, remedy)
}

// Check rejects a record if a new part of it would be ignored. It accepts parts that are empty or
// disabled, since client libraries send them by default, and parts that are already stored.
//
// The error is an *UnsupportedError, a *state.InvalidCommandError or a *config.InvalidSettingError,
// or it comes from CheckPolicy. Malformed records are not rejected here, but by the cluster.
func Check(r Request) (Result, error) {
	c := checker{Request: r, result: Result{ReplicationFactor: r.ReplicationFactor, Record: r.Record}}
	var properties map[string]json.RawMessage
	_ = json.Unmarshal(r.Record, &properties) // an empty record has no properties
	if r.ClientView != nil {
		c.clientView, _ = decode(r.ClientView.AppendRecord(nil, r.ClientIndexes)).(map[string]any)
	}
	isRewritten := c.normalizeNames(properties)
	isRewritten = c.normalizeDefinitions(properties) || isRewritten
	isRewritten = c.normalizeSettings(properties) || isRewritten
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		if err := c.checkProperty(name, properties[name]); err != nil {
			return Result{}, err
		}
	}
	if isRewritten || len(c.activated) > 0 {
		for _, name := range c.activated {
			properties[name] = state.Activate(name, properties[name])
		}
		c.result.Record = state.MustMarshal(properties)
	}
	return c.result, nil
}

// checker holds the state of one call of Check.
type checker struct {
	Request
	clientView map[string]any // properties of the stored record, as clients read it
	result     Result
	activated  []string // see state.Activate
}

func (c *checker) warnf(format string, args ...any) {
	c.result.Warnings = append(c.result.Warnings, fmt.Sprintf(format, args...))
}

// checkProperty checks one top-level property of the record, after normalizeNames.
func (c *checker) checkProperty(name string, text json.RawMessage) error {
	value := decode(text)
	if value == nil {
		return nil
	}
	// Earlier releases stored a property under the name that the client had sent, in any case.
	stored := lookup(c.clientView, name)
	canonical, known := canonicalName(name)
	if feature, ok := unsupportedFeatures[canonical]; ok {
		return c.checkUnsupported(canonical, feature, value, stored)
	}
	switch {
	case known && name != canonical:
		c.warnf("property %s of the database record has no effect, because an earlier release stored it: use %s", name, canonical)
		return nil
	case advisoryFeatures[name] != "":
		if isActive(name, value) {
			c.warnf(noEffectFormat, name, advisoryFeatures[name])
		}
		return nil
	case !known:
		c.warnUnknown("", name, value, knownProperties())
		return nil
	case slices.Contains(statusProperties, canonical):
		if !isDefaultStatus(value) && !isSubset(value, stored) {
			c.warnf("property %s of the database record has no effect: only the server sets it", name)
		}
		return nil
	case canonical == "DatabaseName":
		if other, _ := value.(string); other != "" && !strings.EqualFold(other, c.Name) {
			c.warnf("DatabaseName %q in the record is ignored: the parameter name is %q", other, c.Name)
		}
		return nil
	case canonical == state.UniqueProperty:
		return checkUniqueConstraints(value, stored)
	case name == "Settings":
		return c.checkSettings(text)
	case name == "Topology":
		c.checkTopology(text)
		return nil
	case taskRoutes[name] != "":
		return c.checkTasks(name, value)
	case slices.Contains(definitionProperties, name):
		return c.checkDefinitions(name, text, stored)
	case name == "Client":
		c.checkSeparator(text)
	}
	c.checkNested(name, value, policySchemas()[name])
	isUnchanged := stored != nil && isSubset(value, stored)
	if state.NeedsActivation(name) {
		switch wasActivated := c.Stored != nil && c.Stored.ActiveField(name) != nil; {
		case !wasActivated && !isActive(name, value):
			return nil
		case !wasActivated && isUnchanged && isActive(name, stored):
			c.warnf("property %s of the database record has no effect, because an earlier release stored it: set it again", name)
			return nil
		}
		c.activated = append(c.activated, name)
	} else if isUnchanged {
		return nil
	}
	switch err := c.CheckPolicy(name, text); {
	case err == nil:
	case isEmptyOrDisabled(value) && !state.NeedsActivation(name):
		c.warnf("property %s of the database record is ignored: %v", name, err)
	default:
		return &state.InvalidCommandError{Field: "Record." + name, Reason: "is not valid: " + err.Error()}
	}
	return nil
}

// checkUniqueConstraints rejects a list of constraints that differs from the stored one.
func checkUniqueConstraints(value, stored any) error {
	if stored == nil && isEmptyOrDisabled(value) || isSubset(value, stored) && isSubset(stored, value) {
		return nil
	}
	return &UnsupportedError{
		Property: state.UniqueProperty,
		Feature:  "changing unique constraints with the record",
		Remedy:   "omit the property, and use PUT or DELETE /databases/{db}/admin/unique-constraints",
	}
}

// checkDefinitions rejects new or changed definitions that are invalid.
func (c *checker) checkDefinitions(property string, text json.RawMessage, stored any) error {
	var entries map[string]json.RawMessage
	if json.Unmarshal(text, &entries) != nil && !isSubset(decode(text), stored) {
		return &state.InvalidCommandError{Field: "Record." + property, Reason: "must be an object that maps names to definitions"}
	}
	storedEntries, _ := stored.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		value, old := decode(entries[name]), lookup(storedEntries, name)
		if isEqual(value, old) {
			continue
		}
		err := c.CheckDefinition(property, name, entries[name])
		switch {
		case err == nil:
		case property == "AutoIndexes": // queries recreate auto-indexes, so losing one is harmless
			c.warnf("AutoIndexes.%s is ignored: %v", name, err)
		case old != nil && isSubset(value, old) && c.CheckDefinition(property, name, state.MustMarshal(old)) != nil:
			// The stored definition is invalid too, and the client has only encoded it differently.
		default:
			return &state.InvalidCommandError{Field: "Record." + property + "." + name, Reason: "is not valid: " + err.Error()}
		}
	}
	return nil
}

// checkSeparator warns about an IdentityPartsSeparator that the server would not use.
func (c *checker) checkSeparator(text json.RawMessage) {
	client, _ := decode(text).(map[string]any)
	requested, _ := lookup(client, "IdentityPartsSeparator").(string)
	effective := (&state.ClientConfiguration{JSON: text}).Separator()
	if requested != "" && requested != string(effective) && !isEmptyOrDisabled(client) {
		c.warnf("Client.IdentityPartsSeparator %q is ignored: use one visible ASCII character other than |", requested)
	}
}

const noEffectFormat = "property %s of the database record has no effect: this version does not support %s"

// checkUnsupported rejects a property that enables an unsupported feature. If the stored record
// already enables the feature in the same way, it only warns.
func (c *checker) checkUnsupported(name, feature string, value, stored any) error {
	switch {
	case !isActive(name, value):
		return nil
	case isActive(name, stored) && isSubset(value, stored):
		c.warnf(noEffectFormat, name, feature)
		return nil
	}
	return &UnsupportedError{Property: name, Feature: feature}
}

// checkTasks checks the task list in the named property. A task only runs if it is created through
// its own route, so there are three cases:
//   - A task that already runs is accepted here. Such a task is in ClientView but not in the stored
//     record. The service that manages the task checks separately that the client has not changed
//     it.
//   - A task that is disabled, or that the stored record already has as enabled, causes a warning
//     that it never runs.
//   - Any other task is new or newly enabled, and is rejected.
func (c *checker) checkTasks(name string, value any) error {
	tasks, isList := value.([]any)
	if !isList {
		tasks = []any{value}
	}
	clientViewTasks, _ := c.clientView[name].([]any)
	// Tasks in the stored record itself never run. They were stored by an earlier release, or are
	// disabled.
	var recordTasks []any
	if c.Stored != nil {
		recordTasks, _ = decode(c.Stored.Field(name)).([]any)
	}
	for _, task := range tasks {
		isSame := func(other any) bool { return isSameTask(task, other) }
		i := slices.IndexFunc(recordTasks, isSame)
		switch {
		case i < 0 && slices.ContainsFunc(clientViewTasks, isSame):
		case isEmptyOrDisabled(task) || i >= 0 && !isEmptyOrDisabled(recordTasks[i]):
			c.warnf("task %q in %s is only stored, and never runs: create it with %s", taskName(task), name, taskRoutes[name])
		default:
			return &UnsupportedError{
				Property: name,
				Feature:  "creating tasks with the record",
				Remedy:   fmt.Sprintf("remove task %q from it, and create the task with %s", taskName(task), taskRoutes[name]),
			}
		}
	}
	return nil
}

// checkSettings rejects new invalid values, and warns about keys that have no effect.
func (c *checker) checkSettings(text json.RawMessage) error {
	settings, _ := state.ParseSettings(text) // the cluster rejects anything but an object of strings
	c.result.Warnings = append(c.result.Warnings, config.IgnoredSettingWarnings(settings)...)
	if c.Stored != nil {
		maps.DeleteFunc(settings, func(key, value string) bool {
			for storedKey, storedValue := range c.Stored.Settings {
				if strings.EqualFold(key, storedKey) && value == storedValue {
					return true
				}
			}
			return false
		})
	}
	_, err := c.Config.ForDatabase(settings)
	return err
}

// checkTopology warns about the parts of a topology that a record cannot set. For a new database,
// it also sets the ReplicationFactor of the result.
func (c *checker) checkTopology(text json.RawMessage) {
	var sent struct {
		Members, Promotables, Rehabs, PriorityOrder []string
		PredefinedMentors                           map[string]string
		ReplicationFactor                           int
		DynamicNodesDistribution                    *bool
	}
	if json.Unmarshal(text, &sent) != nil {
		return
	}
	if c.Stored != nil {
		stored := &c.Stored.Topology
		nodes := slices.Sorted(slices.Values(slices.Concat(sent.Members, sent.Promotables, sent.Rehabs)))
		if len(nodes) > 0 && !slices.Equal(nodes, slices.Sorted(slices.Values(stored.Nodes()))) ||
			sent.ReplicationFactor > 0 && sent.ReplicationFactor != stored.ReplicationFactor {
			c.warnf("the nodes in Topology are ignored: change them with POST /admin/databases/topology/modify")
		}
		if sent.DynamicNodesDistribution != nil && *sent.DynamicNodesDistribution != stored.Dynamic {
			c.warnf("Topology.DynamicNodesDistribution is ignored: change it with POST /admin/databases/dynamic-node-distribution")
		}
		return
	}
	if len(sent.Promotables)+len(sent.Rehabs)+len(sent.PriorityOrder)+len(sent.PredefinedMentors) > 0 {
		c.warnf("Promotables, Rehabs, PriorityOrder and PredefinedMentors in Topology are ignored: a new database only has members")
	}
	c.result.ReplicationFactor = cmp.Or(c.ReplicationFactor, max(0, sent.ReplicationFactor))
	if c.ReplicationFactor == 0 && len(sent.Members) == 0 && sent.ReplicationFactor > c.NodeCount {
		c.result.ReplicationFactor = c.NodeCount
		c.warnf("the replication factor is %d, not %d: the cluster has no more nodes", c.NodeCount, sent.ReplicationFactor)
		return
	}
	replicas := cmp.Or(len(sent.Members), c.result.ReplicationFactor)
	if requested := max(c.ReplicationFactor, sent.ReplicationFactor); requested > replicas {
		c.warnf("the replication factor is %d, not %d: Topology.Members takes precedence, then the parameter replicationFactor",
			replicas, requested)
	}
}
