package jsondoc

import "bytes"

// A Meter computes the memory that parsing a JSON text takes, without parsing it. It reads the text
// in pieces of any size. Its results are upper bounds, also for invalid text. The zero value is
// ready to use.
type Meter struct {
	textBytes  int64
	indexBytes int64
	values     int64

	inString  bool
	isEscaped bool // the previous byte began an escape
	depth     int
	// entries counts the entries of each open array or object, and openEntries is the sum.
	entries        [DepthMax + 2]int32
	openEntries    int64
	openEntriesMax int64
	fieldsMax      int64 // of one object
}

// ParseBytes returns an upper bound of the memory that Parse allocates for text, including the
// document.
func ParseBytes(text []byte) int64 {
	var m Meter
	m.Add(text)
	return m.ParseBytes()
}

// Add reads the next piece of the text.
func (m *Meter) Add(text []byte) {
	m.textBytes += int64(len(text))
	for i := 0; i < len(text) && m.depth <= DepthMax; i++ {
		if m.inString {
			i = m.skipString(text, i)
			continue
		}
		switch text[i] {
		case '"':
			m.inString = true
		case '[', '{':
			m.depth++
			m.addEntry()
		case ',':
			m.addEntry()
		case ']', '}':
			m.closeContainer(text[i] == '}')
		}
	}
}

// skipString returns the offset of the closing quote, or len(text) if the string continues.
func (m *Meter) skipString(text []byte, i int) int {
	for ; i < len(text); i++ {
		if m.isEscaped {
			m.isEscaped = false
			continue
		}
		start := i
		if n := bytes.IndexByte(text[i:], '"'); n >= 0 {
			i += n
		} else {
			i = len(text)
		}
		isEscaped := false
		for k := i - 1; k >= start && text[k] == '\\'; k-- {
			isEscaped = !isEscaped
		}
		switch {
		case i == len(text):
			m.isEscaped = isEscaped
		case !isEscaped:
			m.inString = false
			return i
		}
	}
	return len(text)
}

func (m *Meter) addEntry() {
	m.values++
	m.entries[m.depth]++
	m.openEntries++
	m.openEntriesMax = max(m.openEntriesMax, m.openEntries)
}

// closeContainer counts what Parser.appendTable appends.
func (m *Meter) closeContainer(isObject bool) {
	if m.depth == 0 {
		return
	}
	n := int64(m.entries[m.depth])
	m.entries[m.depth] = 0
	m.openEntries -= n
	m.depth--
	m.indexBytes += (n+1)*widthMax + int64(countBytes(int(n)))
	switch {
	case isObject && n > linearFieldsMax:
		m.indexBytes += n * widthMax
		m.fieldsMax = max(m.fieldsMax, n)
	case isObject:
		m.indexBytes += n
	}
}

// Values returns the number of array elements and fields.
func (m *Meter) Values() int64 { return m.values }

// DocBytes returns the size of the document.
func (m *Meter) DocBytes() int64 {
	return headerFixedBytes + widthMax + m.textBytes + padBytes + m.indexBytes
}

// ParseBytes returns the memory that Parse allocates, including the document.
func (m *Meter) ParseBytes() int64 {
	n := m.DocBytes() + m.openEntriesMax*slotBytes + m.fieldsMax*nameRefBytes
	if m.textBytes < measuredBytesMin {
		return 3 * n // The buffers grow in steps, and the result is copied.
	}
	return n
}

// The sizes of a slot with its fingerprint, and of a nameRef.
const slotBytes, nameRefBytes = 5, 12

// EditBytes returns the approximate temporary memory for setting or removing the entry of d at path. It
// includes neither the result nor the new value.
func EditBytes(d Doc, path []string) (n int64) {
	v := d.Root()
	for i := range path {
		if v.Kind() != Array && v.Kind() != Object {
			break
		}
		n += int64(v.Len()) * slotBytes
		if v.Kind() == Object && v.Len() >= linearFieldsMax {
			n += int64(v.Len()) * nameRefBytes
			if i == len(path)-1 { // The document may be parsed again, from a copy of its text.
				return int64(len(d.Text())) + n
			}
		}
		entry, err := entryIndex(v, path, i)
		if err != nil || entry >= v.Len() {
			break
		}
		v = v.At(entry)
	}
	return n
}
