package metamorphic

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// aspect names a part of what a client can observe.
type aspect string

// The aspects of a document.
const (
	body        aspect = "body" // with the collection and the user's metadata
	attachments aspect = "attachments"
	counters    aspect = "counters"
	series      aspect = "series"
	lists       aspect = "lists" // the extensions, as the metadata lists them
	flags       aspect = "flags"
	// values is a summary such as "5: 5 deleted 3": the value of the document, and those of its
	// revisions, newest first.
	values       aspect = "values"
	history      aspect = "history" // the bodies and extensions of the revisions
	historyFlags aspect = "history-flags"
	lookups      aspect = "lookups" // the results of other routes that find the document or its revisions
	// versions holds the change vectors and times, which only the replicas of one run share.
	versions aspect = "versions"
)

// The aspects of a run.
const (
	status aspect = "status" // the outcome of a step
	schema aspect = "schema" // a step has stored a document that the schema forbids
	idle   aspect = "idle"   // the replicas do not come to rest
)

// aspects lists the aspects of a document, causes before their usual consequences.
var aspects = []aspect{body, attachments, counters, series, lists, values, history, flags, historyFlags, lookups, versions}

// observation is what a client reads of one document.
type observation map[aspect]string

// snapshot holds observations by document ID.
type snapshot map[string]observation

var (
	listProperties    = []string{"@attachments", "@counters", "@timeseries", "@counters-snapshot", "@timeseries-snapshot"}
	versionProperties = []string{"@id", "@change-vector", "@last-modified", "@flags"}
)

func (d document) value() string {
	switch {
	case d == nil:
		return "none"
	case strings.Contains(d.text("@flags"), "DeleteRevision"):
		return "deleted"
	}
	return fmt.Sprint(d["V"])
}

// split returns what the user has written, and the lists of extensions.
func (d document) split() (content, extensions string) {
	if d == nil {
		return "none", ""
	}
	fields := maps.Clone(d)
	delete(fields, "@metadata")
	listed := map[string]any{}
	for name, value := range d.metadata() {
		switch {
		case slices.Contains(listProperties, name):
			listed[name] = value
		case !slices.Contains(versionProperties, name):
			fields[name] = value
		}
	}
	if len(listed) == 0 {
		return encode(fields), ""
	}
	return encode(fields), encode(listed)
}

func (d document) version() string { return d.text("@change-vector") + " " + d.text("@last-modified") }

// read is like get, but fails the test if the node cannot answer, because equal errors would count
// as equal data.
func (c client) read(path string) response {
	r := c.get(path)
	if !r.ok() && r.status != http.StatusNotFound {
		c.cluster.t.Errorf("GET %s on %s: %d %s\n%s", path, c.host, r.status, r.body, c.cluster.script)
	}
	return r
}

// observe reads those of the given documents that the script uses, with all their extensions.
func (c client) observe(ids []string) snapshot {
	result := snapshot{}
	for _, id := range ids {
		if !c.cluster.script.mentions(id) {
			continue
		}
		d := c.read("docs?id=" + id).document()
		o := observation{flags: d.text("@flags"), values: d.value() + ":", versions: d.version()}
		o[body], o[lists] = d.split()
		for _, r := range c.read("revisions?pageSize=1000&id=" + id).documents() {
			content, extensions := r.split()
			o[values] += " " + r.value()
			o[history] += "\n\t" + content + extensions
			o[historyFlags] += "\n\t" + r.value() + " " + r.text("@flags")
			o[versions] += "\n\t" + r.value() + " " + r.version()
		}
		if c.cluster.script.mentions("x") || c.cluster.script.mentions("y") {
			o[attachments] = c.readAttachments(id, d)
			o[counters] = c.readCounters(id)
		}
		if c.cluster.script.mentions("s") || c.cluster.script.mentions("INC:s") {
			o[series] = c.readSeries(id)
		}
		result[id] = o
	}
	return result
}

// observeAll is like observe for all documents, and adds the aspect lookups.
func (c client) observeAll() snapshot {
	result := c.observe(documentIDs)
	for _, path := range []string{"revisions/bin", "queries?query=from+Users", "queries?query=from+Orders"} {
		for _, d := range c.read(path).documents() {
			if o, ok := result[d.text("@id")]; ok {
				o[lookups] += "in " + path + "; "
			}
		}
	}
	for id, o := range result {
		o[lookups] += "at the mark: " + c.read("revisions?id="+id+"&before="+c.markedTime()).document().value()
		o[lookups] += "; by vector:"
		for _, r := range c.read("revisions?pageSize=1000&id=" + id).documents() {
			vector := r.text("@change-vector")
			o[lookups] += " " + c.read("revisions?changeVector="+url.QueryEscape(vector)).document().value()
			for _, name := range r.attachmentNames() {
				content := c.send("POST "+attachmentPath(id, name), fmt.Sprintf(`{"Type":"Revision","ChangeVector":%q}`, vector))
				o[lookups] += fmt.Sprintf("(%s=%s)", name, content.body)
			}
		}
	}
	return result
}

func (d document) attachmentNames() (names []string) {
	list, _ := d.metadata()["@attachments"].([]any)
	for _, item := range list {
		attachment, _ := item.(map[string]any)
		names = append(names, fmt.Sprint(attachment["Name"]))
	}
	return names
}

func attachmentPath(id, name string) string {
	return "attachments?id=" + id + "&name=" + url.QueryEscape(name)
}

// readAttachments also tries the names that d does not list, to find orphaned attachments.
func (c client) readAttachments(id string, d document) string {
	names := append(d.attachmentNames(), "x", "y")
	slices.Sort(names)
	var found []string
	for _, name := range slices.Compact(names) {
		if r := c.read(attachmentPath(id, name)); r.ok() {
			found = append(found, name+"="+r.body)
		}
	}
	return strings.Join(found, " ")
}

func (c client) readCounters(id string) string {
	var result struct {
		Counters []struct {
			CounterName string
			TotalValue  int64
		}
	}
	c.read("counters?docId=" + id).decode(&result)
	var found []string
	for _, counter := range result.Counters {
		found = append(found, fmt.Sprint(counter.CounterName, "=", counter.TotalValue))
	}
	return strings.Join(found, " ")
}

func (c client) readSeries(id string) string {
	var stats struct{ TimeSeries []struct{ Name string } }
	c.get("timeseries/stats?docId=" + id).decode(&stats) // fails if the document is missing
	var found []string
	for _, s := range stats.TimeSeries {
		var result struct {
			Entries []struct {
				Timestamp string
				Values    []any
			}
		}
		c.read("timeseries?docId=" + id + "&name=" + url.QueryEscape(s.Name)).decode(&result)
		for _, e := range result.Entries {
			found = append(found, fmt.Sprint(s.Name, "/", e.Timestamp[11:16], "=", e.Values))
		}
	}
	return strings.Join(found, " ")
}
