package model_test

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// randomSource makes the random choices. It is either a seeded generator, or rapid, which shrinks a
// failure to the shortest history.
type randomSource interface{ IntN(n int) int }

type rapidSource struct{ *rapid.T }

// IntN draws an integer in [0, n).
func (r rapidSource) IntN(n int) int { return rapid.IntRange(0, n-1).Draw(r.T, "random choice") }

// action is a command together with its effect on the model. apply is called after the command has
// run, and may inspect its result. It returns errMustFail if the command should have been rejected,
// and another error if the result is wrong. In both cases its changes to the model are discarded.
type action struct {
	description string
	cmd         database.Command
	uploads     []upload
	apply       func(m *dbModel) error
}

// upload is the content of an attachment, which harness.prepare stages for cmd before the command
// runs.
type upload struct {
	cmd     *database.PutAttachment
	content string
}

var errMustFail = errors.New("the command must be rejected")

// generator draws random actions. The actions do not depend on the database's state, so the
// generator uses few document IDs to make them interact.
type generator struct {
	randomSource
	hasScriptEngine bool // the database has a script engine; set by harness.open
	// forReplay is set if the actions will be replayed from a recording of the database's commands.
	// A recording omits remote writes and the application of time series policies, so the generator
	// draws neither.
	forReplay bool
	// the Raft index of the last cluster-wide transaction that was drawn
	lastClusterTxIndex int64
	lastRemote         remoteWrite // the last remote write that was drawn
	now                time.Time   // the clock for expiration, refresh and time series policies
}

// newGenerator returns a generator whose clock is at the start time of the test databases.
func newGenerator(source randomSource) *generator {
	return &generator{randomSource: source, now: time.Unix(1_700_000_000, 0).UTC()}
}

// idAndCollection draws a document ID, and returns it with its collection. The IDs include one that
// is a prefix of another, one with an upper-case letter, and one without a collection.
func (g *generator) idAndCollection() (id, collection string) {
	id = pick(g, "users/1", "users/2", "users/11", "orders/1", "Orders/2", "x")
	switch id[0] {
	case 'u':
		return id, "Users"
	case 'x':
		return id, docstore.EmptyCollection
	}
	return id, "Orders"
}

func pick[T any](source randomSource, choices ...T) T { return choices[source.IntN(len(choices))] }

// documentText draws the JSON of a document, of random size. Its first property is always "n",
// which the model of a patch relies on.
//
// The metadata may have the properties @expires and @refresh. scheduleProperty returns them with a
// leading comma, so another property must precede them. That is @collection or, in a document
// without a collection, the arbitrary property "own".
func (g *generator) documentText(collection string) string {
	pad := pick(g, 0, 3, 60, 60, 900, 9000)
	text := fmt.Sprintf(`{"n":%d,"pad":"%s"`, g.IntN(1e6), strings.Repeat("lorem ", pad/6))
	firstProperty, dates := fmt.Sprintf(`"@collection":%q`, collection), g.scheduleProperty(docstore.Expiration)+g.scheduleProperty(docstore.Refresh)
	if collection == docstore.EmptyCollection {
		if dates == "" {
			return text + "}"
		}
		firstProperty = `"own":1`
	}
	return fmt.Sprintf(`%s,"@metadata":{%s%s}}`, text, firstProperty, dates)
}

// next draws an action of any kind.
func (g *generator) next() action {
	g.advanceClock()
	if g.IntN(5) == 0 {
		return g.batch()
	}
	return g.single()
}

// single draws an action that is not a batch. The width of each range of n is the weight of its
// action.
func (g *generator) single() action {
	switch n := g.IntN(118); {
	case n >= 116:
		return g.purgeTombstones()
	case n >= 108 && !g.forReplay:
		return g.rollUp()
	case n >= 104 && !g.forReplay:
		return g.addConflict()
	case n >= 100:
		return g.applySchedule()
	case n < 26:
		return g.put()
	case n < 33:
		return g.delete()
	case n < 35:
		return g.deletePrefix()
	case n < 39:
		return g.saveRevision()
	case n < 41:
		return g.hiLo()
	case n < 44:
		return g.applyClusterTx()
	case n < 54:
		return g.attach()
	case n < 58:
		return g.detach()
	case n < 65:
		return g.transferAttachment()
	case n < 77:
		return g.changeCounters()
	case n < 90:
		return g.changeSeries()
	case n < 93:
		return g.copySeries()
	case n < 95 || !g.hasScriptEngine:
		return g.invalidCommand()
	}
	return g.patch()
}

// put draws a put with random options. It must fail if it expects the document to be missing and
// the document exists or is in conflict, or if SaveBefore finds no document to save as a revision.
func (g *generator) put() action {
	id, collection := g.idAndCollection()
	text := g.documentText(collection)
	cmd := putCommand(id, text, docstore.Any())
	cmd.In.SaveBefore, cmd.In.SkipUnchanged = g.IntN(6) == 0, g.IntN(6) == 0
	expectMissing := g.IntN(8) == 0
	if expectMissing {
		cmd.In.Expected = docstore.Missing()
	}
	return action{description: fmt.Sprintf("put %s, expect missing %v, SaveBefore %v", id, expectMissing, cmd.In.SaveBefore), cmd: cmd, apply: func(m *dbModel) error {
		d := m.documents[strings.ToLower(id)]
		if expectMissing && (d != nil || m.inConflict(id)) || cmd.In.SaveBefore && d == nil && !m.inConflict(id) {
			return errMustFail
		}
		if d == nil || !cmd.In.SkipUnchanged || d.text != text {
			m.put(id, collection, text, cmd.In.SaveBefore)
		}
		return nil
	}}
}

func (g *generator) delete() action {
	id, _ := g.idAndCollection()
	cmd := &database.Delete{ID: strings.ToUpper(id)}
	return action{description: "delete " + id, cmd: cmd, apply: func(m *dbModel) error {
		if existed := m.delete(id); existed != cmd.Out.Existed {
			return fmt.Errorf("Delete = %+v, want the opposite value of Existed", cmd.Out)
		}
		return nil
	}}
}

func (g *generator) deletePrefix() action {
	cmd := &database.DeletePrefix{Prefix: pick(g, "users/1", "ORDERS/")}
	return action{description: "delete by prefix " + cmd.Prefix, cmd: cmd, apply: func(m *dbModel) error {
		n := 0
		for _, key := range sortedKeys(m.documents) {
			if strings.HasPrefix(key, strings.ToLower(cmd.Prefix)) {
				m.delete(key)
				n++
			}
		}
		if n != cmd.Count {
			return fmt.Errorf("DeletePrefix deleted %d documents, want %d", cmd.Count, n)
		}
		return nil
	}}
}

// purgeTombstones draws a purge of all tombstones. With them, the database forgets which remote
// writes to the deleted documents it has seen.
func (g *generator) purgeTombstones() action {
	cmd := &database.PurgeTombstones{Limits: bundle.PurgeLimitsAt(math.MaxInt64), BatchMax: math.MaxInt}
	return action{description: "purge tombstones", cmd: cmd, apply: func(m *dbModel) error {
		if n := len(m.tombstones); n != cmd.Out.Tombstones {
			return fmt.Errorf("PurgeTombstones removed %d tombstones, want %d", cmd.Out.Tombstones, n)
		}
		m.purged = m.purged || cmd.Out.PurgeCounts != docstore.PurgeCounts{}
		maps.DeleteFunc(m.remoteSeen, func(from remoteKey, _ int) bool { return m.tombstones[from.key] != "" })
		clear(m.tombstones)
		return nil
	}}
}

func (g *generator) saveRevision() action {
	id, _ := g.idAndCollection()
	return action{
		description: "save a revision of " + id, cmd: &database.SaveRevision{ID: id}, apply: func(m *dbModel) error { return mustFailUnless(m.saveRevision(id)) },
	}
}

func mustFailUnless(valid bool) error {
	if !valid {
		return errMustFail
	}
	return nil
}

func (g *generator) hiLo() action {
	cmd := &database.NextHiLo{In: docstore.HiLoRequest{Tag: "users"}}
	return action{description: "reserve a HiLo range", cmd: cmd, apply: func(m *dbModel) error {
		if cmd.Out.Low != m.hiLoMax+1 {
			return fmt.Errorf("the HiLo range is %+v, want a range that starts right after %d", cmd.Out, m.hiLoMax)
		}
		m.hiLoMax = cmd.Out.High
		m.put("Raven/Hilo/users", docpolicy.HiLoCollection, fmt.Sprintf(`{"Max":%d,"@metadata":{"@collection":"@hilo"}}`, m.hiLoMax), false)
		return nil
	}}
}

// applyClusterTx draws a cluster-wide transaction. Sometimes it repeats the Raft index of the
// previous one, and the database must then ignore it. ClusterTx.ID is the database ID under which
// such transactions appear in change vectors; any 22 characters of base64 will do.
func (g *generator) applyClusterTx() action {
	if g.IntN(4) > 0 || g.lastClusterTxIndex == 0 {
		g.lastClusterTxIndex++
	}
	index := g.lastClusterTxIndex
	cmd := &database.ApplyClusterTx{Tx: docstore.ClusterTx{Index: index, ID: "decisions0123456789012", At: time.Unix(1_700_000_000, 0)}}
	for range 1 + g.IntN(2) {
		id, collection := g.idAndCollection()
		w := database.ClusterTxWrite{ID: id}
		if g.IntN(3) > 0 {
			w.Data = putCommand(id, g.documentText(collection), docstore.Any()).In.Data
		}
		cmd.Writes = append(cmd.Writes, w)
	}
	return action{description: fmt.Sprint("cluster transaction ", index), cmd: cmd, apply: func(m *dbModel) error {
		if index <= m.lastClusterTxIndex {
			return nil
		}
		m.lastClusterTxIndex = index
		for _, w := range cmd.Writes {
			if w.Data == nil {
				m.delete(w.ID)
				continue
			}
			text := string(w.Data.Text())
			m.put(w.ID, collectionForID(w.ID), text, false)
		}
		return nil
	}}
}

// collectionForID returns the collection of an ID that idAndCollection can draw. The first letter
// of the ID determines it.
func collectionForID(id string) string {
	return map[byte]string{'u': "Users", 'o': "Orders", 'O': "Orders", 'x': docstore.EmptyCollection}[id[0]]
}

func (g *generator) attachmentName() string { return pick(g, "a.png", "A.png", "b", "ß ünï") }

// attachmentContent draws from a small set of contents, so that they often repeat. The longest one
// exceeds the 4*bundle.ChunkBytes that database.Uploads reads into memory at a time, so part of it
// is written to the database before its command runs.
func (g *generator) attachmentContent() string {
	length := pick(g, 0, 9, 9, 9, 3000, bundle.ChunkBytes+1)
	if g.IntN(20) == 0 {
		length = 4*bundle.ChunkBytes + 3
	}
	b := make([]byte, length)
	_, _ = rand.NewChaCha8([32]byte{byte(g.IntN(2))}).Read(b)
	return string(b)
}

func (g *generator) attach() action {
	id, _ := g.idAndCollection()
	attachment := modelAttachment{name: g.attachmentName(), contentType: pick(g, "", "x/y"), content: g.attachmentContent()}
	cmd := &database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: attachment.name, ContentType: attachment.contentType}}
	return action{description: fmt.Sprintf("attach %s to %s", attachment.name, id), cmd: cmd, uploads: []upload{{cmd, attachment.content}}, apply: func(m *dbModel) error {
		key := strings.ToLower(id)
		if m.documents[key] == nil {
			return errMustFail
		}
		m.documents[key].beginWrite()
		m.documents[key].attachments[strings.ToLower(attachment.name)] = attachment
		m.endWrite(key)
		return nil
	}}
}

// detach draws the deletion of an attachment. Deleting a missing attachment succeeds, but an
// existing attachment cannot be deleted while its document is in conflict.
func (g *generator) detach() action {
	id, _ := g.idAndCollection()
	name := g.attachmentName()
	return action{description: fmt.Sprintf("detach %s from %s", name, id), cmd: &database.DeleteAttachment{DocumentID: id, Name: name}, apply: func(m *dbModel) error {
		key, nameKey := strings.ToLower(id), strings.ToLower(name)
		d := m.documents[key]
		if c := m.conflicts[key]; c != nil {
			_, exists := c.document.attachments[nameKey]
			return mustFailUnless(!exists)
		}
		if d == nil {
			return nil
		}
		if _, exists := d.attachments[nameKey]; exists {
			d.beginWrite()
			delete(d.attachments, nameKey)
			m.endWrite(key)
		}
		return nil
	}}
}

// transferAttachment draws a copy or move of an attachment.
func (g *generator) transferAttachment() action {
	from, _ := g.idAndCollection()
	to, _ := g.idAndCollection()
	in := bundle.AttachmentTransfer{DocumentID: from, Name: g.attachmentName(), ToID: to, ToName: g.attachmentName()}
	var cmd database.Command = &database.CopyAttachment{In: in}
	move := g.IntN(2) == 0
	if move {
		cmd = &database.MoveAttachment{In: in}
	}
	return action{description: fmt.Sprintf("copy or move attachment %+v, move %v", in, move), cmd: cmd, apply: func(m *dbModel) error { return m.transferAttachment(in, move) }}
}

func (m *dbModel) transferAttachment(in bundle.AttachmentTransfer, move bool) error {
	fromKey, toKey := strings.ToLower(in.DocumentID), strings.ToLower(in.ToID)
	from, to := m.documents[fromKey], m.documents[toKey]
	if from == nil || to == nil {
		return errMustFail
	}
	fromNameKey, toNameKey := strings.ToLower(in.Name), strings.ToLower(in.ToName)
	attachment, exists := from.attachments[fromNameKey]
	_, taken := to.attachments[toNameKey]
	if move && from == to && fromNameKey == toNameKey && in.Name != in.ToName {
		taken = false // only the casing changes
	}
	if !exists || taken {
		return errMustFail
	}
	to.beginWrite()
	if move {
		from.beginWrite()
		delete(from.attachments, fromNameKey)
		if from != to {
			m.endWrite(fromKey)
		}
	}
	attachment.name = in.ToName
	to.attachments[toNameKey] = attachment
	m.endWrite(toKey)
	return nil
}

// changeCounters draws several operations on the counters of a document. The document itself is
// written only if the set of counter names changes.
func (g *generator) changeCounters() action {
	id, _ := g.idAndCollection()
	cmd := &database.ChangeCounters{ID: id}
	for range 1 + g.IntN(4) {
		cmd.Ops = append(cmd.Ops, counter.Op{
			Kind: pick(g, counter.Get, counter.Increment, counter.Increment, counter.Increment, counter.Put, counter.Delete),
			Name: pick(g, "likes", "shares", "a/b"), Value: int64(g.IntN(19) - 9),
		})
	}
	return action{description: fmt.Sprintf("counters of %s: %+v", id, cmd.Ops), cmd: cmd, apply: func(m *dbModel) error {
		key := strings.ToLower(id)
		d := m.documents[key]
		if d == nil {
			return errMustFail
		}
		d.beginWrite()
		before := strings.Join(sortedKeys(d.counters), ",")
		for i, op := range cmd.Ops {
			applyCounterOp(d.counters, op)
			total, ok := d.counters[op.Name]
			if out := cmd.Out.Outcomes[i]; out.Exists != ok || ok && out.Total != total {
				return fmt.Errorf("counter operation %+v: got %+v, want the total %d, and Exists only if the model has the counter", op, out, total)
			}
		}
		if before != strings.Join(sortedKeys(d.counters), ",") {
			m.endWrite(key)
		}
		return nil
	}}
}

func applyCounterOp(counters map[string]int64, op counter.Op) {
	switch op.Kind {
	case counter.Increment:
		counters[op.Name] += op.Value
	case counter.Put:
		counters[op.Name] = op.Value
	case counter.Delete:
		delete(counters, op.Name)
	}
}

// minute is one minute in the unit of timeseries.Instant, which is milliseconds.
const minute = timeseries.Instant(60_000)

// seriesStart is the earliest timestamp of the drawn time series entries. It is exactly on the
// hour, and about four hours before the generator's clock starts. The entries span 400 minutes, so
// the time series policies (see levels) encounter both entries that are past their retention and
// rollup frames that have not ended yet.
const seriesStart = timeseries.Instant(1_699_984_800_000)

func (g *generator) timestamp() timeseries.Instant {
	return seriesStart + minute*timeseries.Instant(g.IntN(400))
}

func (g *generator) timeRange() bundle.SeriesRange {
	if g.IntN(4) == 0 {
		return bundle.SeriesRange{From: timeseries.InstantMin, To: timeseries.InstantMax}
	}
	from := g.timestamp()
	return bundle.SeriesRange{From: from, To: from + minute*timeseries.Instant(g.IntN(200))}
}

// changeSeries draws deletes and new entries for a time series. The prefix "INC:" marks an
// incremental series, whose entries are incremented rather than replaced.
func (g *generator) changeSeries() action {
	id, _ := g.idAndCollection()
	cmd := &database.ChangeSeries{In: bundle.SeriesChange{ID: id, Name: pick(g, "HR", "HRV", "INC:Likes")}}
	if g.IntN(4) == 0 {
		cmd.In.Deletes = []bundle.SeriesRange{g.timeRange()}
	}
	var list []timeseries.Entry
	if n := pick(g, 0, 1, 5, 200); n > 0 {
		seed := g.IntN(1000)
		// drawing each entry from rapid would make shrinking too slow
		random := rand.New(rand.NewPCG(uint64(seed), 5))
		for range n {
			list = append(list, timeseries.Entry{At: seriesStart + minute*timeseries.Instant(random.IntN(400)), Values: []float64{float64(random.IntN(1000))}})
		}
	}
	if cmd.In.Name == "INC:Likes" {
		cmd.In.Increments = list
	} else {
		cmd.In.Appends = list
	}
	return action{
		description: fmt.Sprintf("series %s of %s: %d deletes, %d entries", cmd.In.Name, id, len(cmd.In.Deletes), len(list)), cmd: cmd,
		apply: func(m *dbModel) error { return m.changeSeries(&cmd.In) },
	}
}

func (m *dbModel) changeSeries(in *bundle.SeriesChange) error {
	key := strings.ToLower(in.ID)
	d := m.documents[key]
	if d == nil {
		return errMustFail
	}
	d.beginWrite()
	series, existed := d.series[in.Name]
	if !existed {
		series = entries{}
	}
	for _, r := range in.Deletes {
		for at := range series {
			if at >= r.From && at <= r.To {
				delete(series, at)
			}
		}
	}
	for _, entry := range in.Appends {
		series[entry.At] = entry.Values
	}
	for _, entry := range in.Increments {
		sum := entry.Values[0]
		if before := series[entry.At]; before != nil {
			sum += before[0]
		}
		series[entry.At] = []float64{sum}
	}
	m.storeSeries(key, in.Name, series, existed)
	return nil
}

// storeSeries stores a series, or removes it if it is empty. The document is written if the series
// was created or removed.
func (m *dbModel) storeSeries(key, name string, s entries, existed bool) {
	d := m.documents[key]
	if delete(d.series, name); len(s) > 0 {
		d.series[name] = s
	}
	if existed != (len(s) > 0) {
		m.endWrite(key)
	}
}

func (g *generator) copySeries() action {
	from, _ := g.idAndCollection()
	to, _ := g.idAndCollection()
	in := bundle.SeriesCopy{ID: from, Name: "HR", TargetID: to, TargetName: "HRV", Range: g.timeRange()}
	return action{description: fmt.Sprintf("copy series %+v", in), cmd: &database.CopySeries{In: in}, apply: func(m *dbModel) error {
		source, target := m.documents[strings.ToLower(from)], m.documents[strings.ToLower(to)]
		if source == nil || target == nil {
			return errMustFail
		}
		target.beginWrite()
		s, existed := target.series["HRV"]
		if !existed {
			s = entries{}
		}
		for at, v := range source.series["HR"] {
			if at >= in.Range.From && at <= in.Range.To {
				s[at] = v
			}
		}
		m.storeSeries(strings.ToLower(to), "HRV", s, existed)
		return nil
	}}
}

// invalidCommand draws a command that must be rejected. Its invalid part follows a valid one, so
// that the database may have to roll back a change.
func (g *generator) invalidCommand() action {
	id, _ := g.idAndCollection()
	alwaysFails := func(*dbModel) error { return errMustFail }
	if g.IntN(2) == 0 {
		return action{description: "a counter without a name", apply: alwaysFails, cmd: &database.ChangeCounters{ID: id, Ops: []counter.Op{
			{Kind: counter.Increment, Name: "likes", Value: 1}, {Kind: counter.Increment, Value: 1},
		}}}
	}
	return action{description: "an entry without values", apply: alwaysFails, cmd: &database.ChangeSeries{In: bundle.SeriesChange{
		ID: id, Name: "HR", Deletes: []bundle.SeriesRange{g.timeRange()}, Appends: []timeseries.Entry{{At: 1}},
	}}}
}

// patch draws a script that changes a document or one of its counters.
func (g *generator) patch() action {
	id, _ := g.idAndCollection()
	n := g.IntN(1000)
	cmd := patchCommand(id, `this.n = args.n`, fmt.Sprintf(`{"n":%d}`, n))
	if g.IntN(2) == 0 {
		cmd.In.Change.Script = `incrementCounter(this, 'likes', args.n + 1)`
		return action{description: "patch a counter of " + id, cmd: cmd, apply: func(m *dbModel) error {
			key := strings.ToLower(id)
			if m.inConflict(id) {
				return errMustFail
			}
			if d := m.documents[key]; d != nil {
				d.beginWrite()
				_, existed := d.counters["likes"]
				if d.counters["likes"] += int64(n) + 1; !existed {
					m.endWrite(key)
				}
			}
			return nil
		}}
	}
	return action{description: "patch " + id, cmd: cmd, apply: func(m *dbModel) error {
		d := m.documents[strings.ToLower(id)]
		if d == nil {
			return mustFailUnless(!m.inConflict(id))
		}
		_, rest, _ := strings.Cut(d.text, ",")
		if text := fmt.Sprintf(`{"n":%d,%s`, n, rest); text != d.text {
			m.put(id, d.collection, text, false)
		}
		return nil
	}}
}

// batch draws several actions that run atomically as one database.Batch. Half of the batches have a
// read set: a description of what the client has read, which makes the batch fail if any of it has
// changed. See readSetChanged for the values of readKind.
func (g *generator) batch() action {
	cmd := &database.Batch{}
	combined := action{cmd: cmd}
	var parts []action
	for range 2 + g.IntN(6) {
		part := g.single()
		parts = append(parts, part)
		cmd.Commands = append(cmd.Commands, part.cmd)
		combined.uploads = append(combined.uploads, part.uploads...)
		combined.description += part.description + "; "
	}
	readKind := g.IntN(6)
	id, _ := g.idAndCollection()
	switch readKind {
	case 0:
		cmd.Reads.Documents = []database.ReadDocument{{ID: id, Seen: docstore.Missing()}}
	case 1:
		cmd.Reads.Prefixes = []string{id}
	case 2:
		cmd.Reads.Collections = []string{collectionForID(id)}
	}
	combined.description = fmt.Sprintf("batch with reads %+v: %s", cmd.Reads, combined.description)
	combined.apply = func(m *dbModel) error {
		if m.readSetChanged(readKind, id) {
			return errMustFail
		}
		for _, part := range parts {
			if err := part.apply(m); err != nil {
				return err
			}
		}
		return nil
	}
	return combined
}

// readSetChanged reports whether a batch's read set is violated. The batch claims to have seen
// nothing under a document ID (readKind 0), a prefix (1) or a collection (2). Other kinds mean that
// the batch has no read set.
//
// For a prefix or a collection, deleted documents count too. Once tombstones have been purged, the
// database cannot rule out such a delete, so it always reports a violation. The first letter of an
// ID identifies its collection.
func (m *dbModel) readSetChanged(readKind int, id string) bool {
	key := strings.ToLower(id)
	if readKind == 0 {
		return m.documents[key] != nil || m.conflicts[key] != nil
	}
	if m.purged && readKind <= 2 {
		return true
	}
	keys := slices.Concat(sortedKeys(m.documents), sortedKeys(m.tombstones), sortedKeys(m.conflicts))
	for _, other := range keys {
		if readKind == 1 && strings.HasPrefix(other, key) || readKind == 2 && other[0] == key[0] {
			return true
		}
	}
	return false
}
