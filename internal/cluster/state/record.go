package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// opaqueDefaults lists the known opaque properties of a record, with the value to return if none
// was put. Clients read the maps and lists without checking that they exist.
var opaqueDefaults = []property{
	{"EtagForBackup", json.RawMessage(`0`)},
	{"DatabaseState", json.RawMessage(`"Normal"`)},
	{"ConflictSolverConfig", null},
	{"DocumentsCompression", null},
	{"Sorters", emptyObject},
	{"Analyzers", emptyObject},
	{"Indexes", emptyObject},
	{"IndexesHistory", emptyObject},
	{"AutoIndexes", emptyObject},
	{"RollingIndexes", emptyObject},
	{"Revisions", null},
	{"TimeSeries", null},
	{"RevisionsForConflicts", null},
	{"Expiration", null},
	{"Refresh", null},
	{"Integrations", null},
	{"PeriodicBackups", emptyArray},
	{"ExternalReplications", emptyArray},
	{"SinkPullReplications", emptyArray},
	{"HubPullReplications", emptyArray},
	{"RavenConnectionStrings", emptyObject},
	{"SqlConnectionStrings", emptyObject},
	{"OlapConnectionStrings", emptyObject},
	{"ElasticSearchConnectionStrings", emptyObject},
	{"QueueConnectionStrings", emptyObject},
	{"RavenEtls", emptyArray},
	{"SqlEtls", emptyArray},
	{"OlapEtls", emptyArray},
	{"ElasticSearchEtls", emptyArray},
	{"QueueEtls", emptyArray},
	{"QueueSinks", emptyArray},
	{"Studio", null},
	{"TruncatedClusterTransactionIndex", json.RawMessage(`0`)},
	{"UnusedDatabaseIds", emptyArray},
}

var (
	null        = json.RawMessage(`null`)
	emptyObject = json.RawMessage(`{}`)
	emptyArray  = json.RawMessage(`[]`)
)

// isInterpreted reports whether the named property of a record is managed by this package, and so
// is not opaque. Such a property is either parsed into a typed field, or, like Etag, ignored when a
// client puts it.
func isInterpreted(name string) bool {
	switch name {
	case "DatabaseName", "Etag", "Disabled", "LockMode", "DeletionInProgress", "Topology", "Settings", "Client", "Encrypted":
		return true
	}
	return false
}

// record is a parsed database record from a client.
type record struct {
	disabled         bool
	encrypted        *bool // nil if the record does not set it
	lockMode         LockMode
	settings         map[string]string
	client           json.RawMessage // nil or a JSON object
	members          []string        // members of the topology; nil if none are named
	dynamic          json.RawMessage // raw value of Topology.DynamicNodesDistribution; nil if it is missing
	opaqueProperties []property
}

// parseRecord parses a record. text must be empty or a JSON object. A null property counts as
// missing. The error is an *InvalidCommandError.
func parseRecord(text json.RawMessage) (record, error) {
	r := record{lockMode: Unlock}
	if len(text) == 0 || string(text) == "null" {
		return r, nil
	}
	properties, err := parseObject(text)
	if err != nil {
		return r, &InvalidCommandError{Field: "Record", Reason: err.Error()}
	}
	for _, p := range properties {
		if string(p.value) == "null" {
			continue
		}
		if err := r.setProperty(p); err != nil {
			return r, &InvalidCommandError{Field: "Record." + p.name, Reason: err.Error()}
		}
	}
	return r, nil
}

// setProperty stores a non-null property in the matching field of r.
func (r *record) setProperty(p property) error {
	switch p.name {
	case "Disabled":
		return json.Unmarshal(p.value, &r.disabled)
	case "LockMode":
		if err := json.Unmarshal(p.value, &r.lockMode); err != nil || !r.lockMode.valid() {
			return fmt.Errorf("%s is not Unlock, PreventDeletesIgnore or PreventDeletesError", p.value)
		}
	case "Settings":
		var err error
		r.settings, err = ParseSettings(p.value)
		return err
	case "Client":
		r.client = p.value
	case "Topology":
		return r.setTopology(p.value)
	case "Encrypted":
		return json.Unmarshal(p.value, &r.encrypted)
	default:
		if !isInterpreted(p.name) {
			r.opaqueProperties = append(r.opaqueProperties, p)
		}
	}
	return nil
}

func (r *record) setTopology(text json.RawMessage) error {
	var t struct {
		Members                  []string
		DynamicNodesDistribution json.RawMessage
	}
	if err := json.Unmarshal(text, &t); err != nil {
		return err
	}
	r.members, r.dynamic = t.Members, t.DynamicNodesDistribution
	return nil
}

// WantsEncryption reports whether a record from a client asks for an encrypted database. The error
// is an *InvalidCommandError.
func WantsEncryption(text json.RawMessage) (bool, error) {
	r, err := parseRecord(text)
	return r.encrypted != nil && *r.encrypted, err
}

// ParseSettings parses a JSON object of settings into strings. Null values are dropped. Numbers and
// booleans are kept as they are written.
func ParseSettings(text json.RawMessage) (map[string]string, error) {
	properties, err := parseObject(text)
	if err != nil {
		return nil, err
	}
	settings := make(map[string]string, len(properties))
	for _, p := range properties {
		switch p.value[0] {
		case '{', '[':
			return nil, fmt.Errorf("setting %q is not a string", p.name)
		case '"':
			var s string
			if err := json.Unmarshal(p.value, &s); err != nil {
				return nil, err
			}
			settings[p.name] = s
		case 'n':
		default:
			settings[p.name] = string(p.value)
		}
	}
	return settings, nil
}

// AppendRecord appends d's record in the form that clients read: one JSON object with every
// property that they expect, followed by the unknown properties that were put. If indexesJSON is
// not nil, it is written in place of the stored index definitions, as the value of the property
// Indexes.
func (d *Database) AppendRecord(dst, indexesJSON []byte) []byte {
	dst = appendProperty(append(dst, '{'), property{"DatabaseName", quoteJSON(d.Name)})
	dst = append(append(dst, `,"Etag":`...), strconv.FormatUint(d.Etag, 10)...)
	dst = append(append(dst, `,"Disabled":`...), strconv.FormatBool(d.Disabled)...)
	dst = appendProperty(append(dst, ','), property{"LockMode", quoteJSON(string(d.LockMode))})
	dst = append(append(dst, `,"DeletionInProgress":`...), d.deletionJSON()...)
	dst = d.Topology.AppendJSON(append(dst, `,"Topology":`...))
	dst = append(append(dst, `,"Settings":`...), settingsJSON(d.Settings)...)
	dst = append(append(dst, `,"Encrypted":`...), strconv.FormatBool(d.Encrypted)...)
	dst = append(dst, `,"Client":`...)
	if d.Client != nil {
		dst = append(dst, d.Client.JSON...)
	} else {
		dst = append(dst, null...)
	}
	if active := d.ActiveUniqueDefinitions(); len(active) > 0 {
		dst = appendProperty(append(dst, ','), property{UniqueProperty, MustMarshal(active)})
	}
	return append(d.appendOpaque(dst, indexesJSON), '}')
}

// appendOpaque appends the opaque properties of the record, each preceded by a comma: first all of
// opaqueDefaults, with the stored values where there are any, and then the remaining stored
// properties. AppendRecord describes indexesJSON.
func (d *Database) appendOpaque(dst, indexesJSON []byte) []byte {
	// The restore properties come last, so they override opaque properties with the same name.
	valuesByName, stored := make(map[string]json.RawMessage, len(d.opaqueProperties)), slices.Concat(d.opaqueProperties, d.restoreProperties())
	for _, p := range stored {
		valuesByName[p.name] = p.value
	}
	if indexesJSON != nil {
		valuesByName["Indexes"] = indexesJSON
	}
	for _, p := range opaqueDefaults {
		if value, ok := valuesByName[p.name]; ok {
			p.value = value
			delete(valuesByName, p.name)
		}
		dst = appendProperty(append(dst, ','), p)
	}
	for _, p := range stored {
		if value, ok := valuesByName[p.name]; ok {
			dst = appendProperty(append(dst, ','), property{p.name, value})
			delete(valuesByName, p.name)
		}
	}
	return dst
}

// deletionJSON returns the record's DeletionInProgress property: an object that maps the tag of
// each node that has yet to delete its replica to "SoftDelete" or "HardDelete".
func (d *Database) deletionJSON() []byte {
	leaving := slices.Clone(d.Topology.Leaving)
	if d.Deletion != NotDeleting {
		for _, tag := range d.Topology.Nodes() {
			leaving = append(leaving, Leaving{Tag: tag, Hard: d.Deletion == HardDelete})
		}
	}
	out := []byte{'{'}
	for i, l := range leaving {
		if i > 0 {
			out = append(out, ',')
		}
		deletion := SoftDelete
		if l.Hard {
			deletion = HardDelete
		}
		out = appendProperty(out, property{l.Tag, quoteJSON(string(deletion))})
	}
	return append(out, '}')
}

// AppendJSON appends t in the form that clients read, in records and in the responses to database
// changes.
func (t *Topology) AppendJSON(dst []byte) []byte {
	status := map[string]string{}
	for _, tag := range t.Promotables {
		status[tag] = "WaitingForFirstPromotion"
	}
	mentors, reasons := map[string]string{}, map[string]string{}
	maps.Copy(mentors, t.Mentors)
	for tag, d := range t.Demotions {
		status[tag], reasons[tag] = string(d.Status), d.Reason
		if d.Status == StatusFaulted {
			status[tag] = string(StatusNotResponding) // the closest status that clients know
		}
	}
	return append(dst, MustMarshal(map[string]any{
		"Members": nonNilList(t.Members), "Promotables": nonNilList(t.Promotables), "Rehabs": nonNilList(t.Rehabs),
		"PredefinedMentors": mentors, "DemotionReasons": reasons, "PromotablesStatus": status,
		"ReplicationFactor": t.ReplicationFactor, "DynamicNodesDistribution": t.Dynamic,
		"Stamp":                    map[string]any{"Index": t.Stamp.Index, "Term": t.Stamp.Term, "LeadersTicks": dotNetTicks(t.Stamp.At)},
		"DatabaseTopologyIdBase64": t.TopologyID, "ClusterTransactionIdBase64": t.ClusterTransactionID,
		"PriorityOrder": nonNilList(t.Order), "NodesModifiedAt": t.NodesModifiedAt.UTC().Format("2006-01-02T15:04:05.0000000Z"),
	})...)
}

// nonNilList returns a non-nil copy of tags, because clients cannot read a null list.
func nonNilList(tags []string) []string { return append([]string{}, tags...) }

// dotNetTicks returns t as .NET ticks: the number of 100 ns intervals since the start of year 1.
func dotNetTicks(t time.Time) int64 {
	const secondsToUnix = 62_135_596_800
	return (t.Unix()+secondsToUnix)*1e7 + int64(t.Nanosecond())/100
}

func settingsJSON(settings map[string]string) []byte {
	if settings == nil {
		return emptyObject
	}
	return MustMarshal(settings) // sorts the keys
}
