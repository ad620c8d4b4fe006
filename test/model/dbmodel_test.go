package model_test

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// dbModel is a minimal model of a database's expected contents: documents with their extensions,
// revisions and tombstones. It does not model etags or change vectors, only which writes create
// revisions.
type dbModel struct {
	documents map[string]*modelDocument // by lower-case ID
	// by lower-case ID; such an ID has neither a document nor a tombstone
	conflicts  map[string]*modelConflict
	revisions  map[string][]modelRevision // by lower-case ID, oldest first
	tombstones map[string]string          // the original ID, by lower-case ID
	// for each document and remote replica, the remoteWrite.number of the last write that was seen
	remoteSeen map[remoteKey]int
	// writeCount is the number of writes so far. It numbers the versions of documents, in place of
	// etags.
	writeCount int
	// hiLoMax is the end of the last HiLo range.
	hiLoMax            int64
	lastClusterTxIndex int64 // the index of the last cluster-wide transaction
	// defaultRevisionPolicy applies to all collections except the one for HiLo. It is nil if
	// revisions are off.
	defaultRevisionPolicy *docpolicy.Revisions
	purged                bool // tombstones have been purged
	noConflictRevisions   bool // conflicting versions do not become revisions
}

// modelDocument is a document with its extensions: attachments, counters and time series.
type modelDocument struct {
	id, collection, text string
	attachments          map[string]modelAttachment // by lower-case name
	counters             map[string]int64
	series               map[string]entries // by name
	hasRevisions         bool               // the document has the HasRevisions flag
	version              int                // the value of dbModel.writeCount at the document's last write
	before               *modelRevision     // the state before the current action
}

// entries holds the values of a series by timestamp. A rollup entry has six values. The slices are
// never modified.
type entries map[timeseries.Instant][]float64

// modelRevision is a revision: its dump, and the attachment contents that it holds.
type modelRevision struct {
	text     string
	contents []string
	// version is the modelDocument.version of the state that the revision saves.
	version int
}

func newDBModel() *dbModel {
	return &dbModel{
		documents: map[string]*modelDocument{}, conflicts: map[string]*modelConflict{},
		revisions: map[string][]modelRevision{}, tombstones: map[string]string{}, remoteSeen: map[remoteKey]int{},
	}
}

// clone copies everything that the methods modify.
func (m *dbModel) clone() *dbModel {
	c := *m
	c.documents, c.revisions, c.tombstones = make(map[string]*modelDocument, len(m.documents)), maps.Clone(m.revisions), maps.Clone(m.tombstones)
	c.conflicts, c.remoteSeen = make(map[string]*modelConflict, len(m.conflicts)), maps.Clone(m.remoteSeen)
	for key, list := range c.revisions {
		c.revisions[key] = slices.Clone(list)
	}
	for key, d := range m.documents {
		c.documents[key] = d.clone()
	}
	for key, d := range m.conflicts {
		c.conflicts[key] = &modelConflict{document: d.document.clone(), versions: slices.Clone(d.versions)}
	}
	return &c
}

func newModelDocument(id, collection string) *modelDocument {
	return &modelDocument{id: id, collection: collection, attachments: map[string]modelAttachment{}, counters: map[string]int64{}, series: map[string]entries{}}
}

func (d *modelDocument) clone() *modelDocument {
	c := *d
	c.attachments, c.counters, c.series = maps.Clone(d.attachments), maps.Clone(d.counters), maps.Clone(d.series)
	for name, s := range c.series {
		c.series[name] = maps.Clone(s)
	}
	return &c
}

func (m *dbModel) revisionPolicy(collection string) *docpolicy.Revisions {
	if collection == docpolicy.HiLoCollection {
		return nil
	}
	return m.defaultRevisionPolicy
}

// beginWrite records the state of the document before an action changes it.
func (d *modelDocument) beginWrite() {
	before := d.revision()
	d.before = &before
}

// endWrite runs after each write of a document, and gives it a new version. If a revision policy
// applies, it saves the state that beginWrite recorded, unless that state already has a revision,
// and then saves the new state.
func (m *dbModel) endWrite(key string) {
	d := m.documents[key]
	if d.before != nil && m.revisionPolicy(d.collection) != nil && !m.hasRevision(key, d.version) {
		m.revisions[key] = append(m.revisions[key], *d.before)
	}
	d.before = nil
	m.writeCount++
	d.version = m.writeCount
	if p := m.revisionPolicy(d.collection); p != nil {
		d.hasRevisions = true
		m.addRevision(key)
		m.trimRevisions(key, p)
	}
}

// addRevision saves the current state of a document as a revision.
func (m *dbModel) addRevision(key string) {
	m.revisions[key] = append(m.revisions[key], m.documents[key].revision())
}

func (d *modelDocument) revision() modelRevision {
	r := modelRevision{text: d.revisionText(), version: d.version}
	for _, a := range d.attachments {
		r.contents = append(r.contents, a.content)
	}
	return r
}

// hasRevision reports whether a revision of the given document saves the state with the given
// modelDocument.version.
func (m *dbModel) hasRevision(key string, version int) bool {
	return slices.ContainsFunc(m.revisions[key], func(r modelRevision) bool { return r.version == version })
}

// isCurrentSaved reports whether the newest revision is the document's current state.
func (m *dbModel) isCurrentSaved(key string) bool {
	list := m.revisions[key]
	return len(list) > 0 && list[len(list)-1].version == m.documents[key].version
}

// trimRevisions removes the oldest revisions of a document, beyond the number that p keeps.
func (m *dbModel) trimRevisions(key string, p *docpolicy.Revisions) {
	if p.Keep != nil {
		list := m.revisions[key]
		m.revisions[key] = list[max(0, len(list)-int(*p.Keep)):]
	}
}

// put models a put, which also resolves a conflict. saveBefore corresponds to
// docstore.Put.SaveBefore.
func (m *dbModel) put(id, collection, text string, saveBefore bool) {
	key := strings.ToLower(id)
	resolved := m.resolveConflict(key)
	d := m.documents[key]
	if d == nil {
		d = newModelDocument(id, collection)
		d.hasRevisions = len(m.revisions[key]) > 0
		m.documents[key] = d
		delete(m.tombstones, key)
	} else if resolved {
		d.hasRevisions = d.hasRevisions || len(m.revisions[key]) > 0
	} else {
		d.beginWrite()
		if saveBefore && !m.isCurrentSaved(key) {
			m.addRevision(key)
			d.hasRevisions = true
		}
	}
	d.text = text
	m.endWrite(key)
}

// delete models a delete, which also resolves a conflict. If the policy has PurgeOnDelete, all
// revisions of the document are removed. Otherwise, a document that has a policy or revisions gets
// a delete revision.
func (m *dbModel) delete(id string) (existed bool) {
	key := strings.ToLower(id)
	resolved := m.resolveConflict(key)
	d := m.documents[key]
	if d == nil {
		return false
	}
	p := m.revisionPolicy(d.collection)
	if p != nil && !p.PurgeOnDelete && !resolved && !m.hasRevision(key, d.version) {
		m.addRevision(key)
	}
	delete(m.documents, key)
	m.tombstones[key] = d.id
	m.writeCount++
	switch {
	case p != nil && p.PurgeOnDelete:
		delete(m.revisions, key)
	case p != nil || d.hasRevisions:
		deleted := modelDocument{text: "{}"}
		if d.collection != docstore.EmptyCollection {
			deleted.text = fmt.Sprintf(`{"@metadata":{"@collection":%q}}`, d.collection)
		}
		m.revisions[key] = append(m.revisions[key], modelRevision{text: "deleted " + deleted.revisionText(), version: m.writeCount})
		if p != nil {
			m.trimRevisions(key, p)
		}
	}
	return true
}

// saveRevision saves a revision on request, unless the current state has one already. It returns
// false if the document does not exist. The first revision of a document also counts as a write,
// because it sets the flag HasRevisions.
func (m *dbModel) saveRevision(id string) bool {
	key := strings.ToLower(id)
	d := m.documents[key]
	switch {
	case d == nil:
		return false
	case !d.hasRevisions:
		m.writeCount++
		d.version, d.hasRevisions = m.writeCount, true
		m.addRevision(key)
	case !m.isCurrentSaved(key):
		m.addRevision(key)
	}
	return true
}

// sortedKeys returns the keys of a map in the case-insensitive order that the database uses.
func sortedKeys[V any](m map[string]V) []string {
	return slices.SortedFunc(maps.Keys(m), func(a, b string) int { return cmp.Compare(strings.ToLower(a), strings.ToLower(b)) })
}

// The methods below dump the model as text. dbmodel_dump_test.go dumps a database in the same
// format, one item per line, so that a diff shows which item differs.

// dump returns the contents of the model as text.
func (m *dbModel) dump() string {
	var b strings.Builder
	for _, key := range sortedKeys(m.documents) {
		b.WriteString(m.documents[key].dump(m.isCurrentSaved(key)))
	}
	for _, key := range sortedKeys(m.conflicts) {
		b.WriteString(m.conflicts[key].dump())
	}
	for _, key := range sortedKeys(m.revisions) {
		for _, r := range slices.Backward(m.revisions[key]) {
			fmt.Fprintf(&b, "revision of %s: %s", key, r.text)
		}
	}
	for _, key := range sortedKeys(m.tombstones) {
		fmt.Fprintf(&b, "tombstone %s\n", m.tombstones[key])
	}
	b.WriteString(m.counts().dump())
	return b.String()
}

// dump returns the document as text. In the text, "revised" is the flag HasRevisions, and "saved"
// shows whether the document's newest revision is its current state.
func (d *modelDocument) dump(saved bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "document %s in %s, revised %v, saved %v: %s\n", d.id, d.collection, d.hasRevisions, saved, d.text)
	d.writeExtensions(&b)
	return b.String()
}

// writeExtensions dumps the document's extensions.
func (d *modelDocument) writeExtensions(b *strings.Builder) {
	for _, name := range sortedKeys(d.attachments) {
		fmt.Fprintf(b, "  attachment %s\n", d.attachments[name].text())
	}
	for _, name := range sortedKeys(d.counters) {
		fmt.Fprintf(b, "  counter %s: %d\n", name, d.counters[name])
	}
	for _, name := range sortedKeys(d.series) {
		fmt.Fprintf(b, "  series %s:", name)
		for _, at := range slices.Sorted(maps.Keys(d.series[name])) {
			fmt.Fprintf(b, " %d=%v", at, d.series[name][at])
		}
		b.WriteString("\n")
	}
}

func (a modelAttachment) text() string {
	return fmt.Sprintf("%s (%s), %d bytes, %x", a.name, a.contentType, len(a.content), sha256.Sum256([]byte(a.content)))
}

// revisionText returns the dump of a revision of the document's current state.
func (d *modelDocument) revisionText() string {
	var attachments []string
	for _, name := range sortedKeys(d.attachments) {
		attachments = append(attachments, d.attachments[name].text())
	}
	var counters, series []string
	for _, name := range sortedKeys(d.counters) {
		counters = append(counters, fmt.Sprintf("%q:%d", name, d.counters[name]))
	}
	for _, name := range sortedKeys(d.series) {
		times := slices.Sorted(maps.Keys(d.series[name]))
		series = append(series, fmt.Sprintf(`%q:{"Count":%d,"Start":"%s","End":"%s"}`, name, len(times), times[0], times[len(times)-1]))
	}
	return revisionText(d.text, attachments, jsonObject(counters), jsonObject(series))
}

func jsonObject(properties []string) string {
	if len(properties) == 0 {
		return ""
	}
	return "{" + strings.Join(properties, ",") + "}"
}

func revisionText(body string, attachments []string, counters, series string) string {
	return fmt.Sprintf("%s, attachments %v, counters %s, series %s\n", body, attachments, counters, series)
}

// counts holds the counts that a database stores or reports in its statistics. conflicts counts the
// documents in conflict, and versions their conflicting versions. attachments includes the
// attachments of revisions, and contents counts their distinct contents.
type counts struct{ documents, tombstones, conflicts, versions, attachments, contents, revisions int64 }

func (c counts) dump() string { return fmt.Sprintf("counts %+v\n", c) }

func (m *dbModel) counts() counts {
	c := counts{documents: int64(len(m.documents)), tombstones: int64(len(m.tombstones)), conflicts: int64(len(m.conflicts))}
	unique := map[string]bool{}
	add := func(d *modelDocument) {
		for _, a := range d.attachments {
			c.attachments++
			unique[a.content] = true
		}
	}
	for _, d := range m.documents {
		add(d)
	}
	for _, d := range m.conflicts {
		add(d.document)
		c.versions += int64(len(d.versions))
	}
	for _, list := range m.revisions {
		c.revisions += int64(len(list))
		for _, r := range list {
			c.attachments += int64(len(r.contents))
			for _, content := range r.contents {
				unique[content] = true
			}
		}
	}
	c.contents = int64(len(unique))
	return c
}
