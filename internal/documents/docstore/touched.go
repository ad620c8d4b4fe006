package docstore

// touchedSet holds the lower-case names of the collections that were written to, or only the empty
// name if there were more than touchedMax. Only the writer uses it.
type touchedSet struct {
	names         []string
	previousFirst string // the first name of the previous set; it usually recurs, and reusing it saves an allocation
}

// add adds a collection to the set. key includes the trailing zero byte.
func (t *touchedSet) add(key []byte) {
	name := key[:len(key)-1]
	for _, known := range t.names {
		if known == string(name) || known == "" {
			return
		}
	}
	switch {
	case len(t.names) == touchedMax:
		t.names = append(t.names[:0], "")
	case t.previousFirst == string(name):
		t.names = append(t.names, t.previousFirst)
	default:
		t.names = append(t.names, string(name))
	}
}

// MarkCollectionTouched makes TakeTouchedCollections report a collection, because an extension of
// one of its documents was written. Only the writer may call it.
func (s *Store) MarkCollectionTouched(collection string) {
	var buf [128]byte // longer names are allocated on the heap
	s.touched.add(append(appendFolded(buf[:0], collection), 0))
}

// TakeTouchedCollections appends to dst the lower-case names of the collections written to since
// the last call, including by transactions that were rolled back. If there were too many, it
// appends the empty name, which means all collections. Only the writer may call it.
func (s *Store) TakeTouchedCollections(dst []string) []string {
	dst = append(dst, s.touched.names...)
	if len(s.touched.names) > 0 {
		s.touched.previousFirst = s.touched.names[0]
	}
	s.touched.names = s.touched.names[:0]
	return dst
}
