package reduce

// A Transition applies a batch in several transactions; see ADR 0170. Each step is an ordinary Flush
// that changes only some rows of a document and keeps its others, so the groups are valid after each
// step. The new rows are written first, and then the obsolete ones are removed.
type Transition struct {
	documents []document
	rows      []row
	groups    []group

	at, next transitionCursor // before and after the step that Buffer has prepared

	// partialID is the document of which the step may keep old rows. The step replaces others whole.
	partialID    string
	written      map[GroupID]bool // the groups of its rows that earlier steps have written
	stepGroups   []GroupID        // the groups of its rows in this step
	removalsLeft int
	hasObsolete  bool // the step has kept a row that is not in written
}

// A transitionCursor counts the complete documents, and the written rows of the next one.
type transitionCursor struct{ document, rows int }

// Split moves the batch to a Transition.
func (w *Writer) Split() *Transition {
	w.sortDocuments()
	t := &Transition{documents: w.documents, rows: w.rows, groups: w.groups.entries, written: map[GroupID]bool{}}
	w.documents, w.rows = nil, nil
	w.data, w.groups = arena{}, groupTable{}
	w.reset()
	return t
}

// Done reports whether all steps are committed.
func (t *Transition) Done() bool { return t.at.document == len(t.documents) }

// BufferStep puts the next step of t, which changes about rowsMax rows, into w. w must be empty.
func (w *Writer) BufferStep(t *Transition, rowsMax int) {
	w.transition = t
	t.next = t.at
	t.stepGroups, t.hasObsolete = t.stepGroups[:0], false
	for {
		d := t.documents[t.next.document]
		rows := t.rows[d.from+t.next.rows : d.to]
		count := min(len(rows), rowsMax)
		from := len(w.rows)
		for _, r := range rows[:count] {
			w.addRow(t.groups[r.group].key, r.data)
		}
		w.addDocument(d.id, from)
		rowsMax -= count
		if rowsMax <= 1 || t.next.rows > 0 || t.next.document+1 == len(t.documents) {
			t.partialID = d.id
			t.removalsLeft = rowsMax // 0 unless all new rows are written
			t.next.rows += count
			return
		}
		rowsMax--
		t.next.document++
	}
}

// Advance records that the step from the last call of BufferStep is committed.
func (t *Transition) Advance() {
	t.at = t.next
	if d := t.documents[t.at.document]; t.at.rows == d.to-d.from && !t.hasObsolete {
		t.at = transitionCursor{document: t.at.document + 1}
		clear(t.written)
		return
	}
	for _, id := range t.stepGroups {
		t.written[id] = true
	}
}

// keeps reports whether the step keeps a stored row of t.partialID that it does not replace.
func (t *Transition) keeps(id GroupID) bool {
	if t.written[id] {
		return true
	}
	if t.removalsLeft == 0 {
		t.hasObsolete = true
		return true
	}
	t.removalsLeft--
	return false
}
