package jsondoc

// ExchangeLast returns d, in memory of its own, with another value for its last field, and does not read the rest of d again. It is false unless both values are objects that are not
// empty, the new one has no array or object with something in it, and the texts are short: then there is Set.
func ExchangeLast(d, value Doc) (Doc, bool) {
	const w = widthMin
	root, fresh := d.Root(), value.Root()
	if d[1] != 0 || value[1] != 0 || root.Kind() != Object || root.table == 0 || fresh.Kind() != Object || fresh.table == 0 {
		return nil, false
	}
	n, count := root.Len(), fresh.Len()
	_, old := root.Entry(n - 1)
	textAt, table := headerFixedBytes+w, value[fresh.end:]
	textBytes := int(old.start) - textAt + len(value.Text()) + len("}")
	if old.Kind() != Object || old.table == 0 || widthFor(textBytes) != w || count > linearFieldsMax || len(table) != count*(w+1)+w+1 {
		return nil, false
	}
	// The tables of the old value lie between those of the fields before it and that of the root.
	flag, slots, others := int(slotFlag(w)), int(old.table), int(root.end)
	for i := range n - 1 {
		if slot := getUint(d, slots+i*w, w); slot&flag != 0 {
			others = len(d) - slot&^flag
		}
	}
	grown := len(table) - (slots - others)
	if len(d)-int(root.end)+grown >= flag { // a distance might not fit
		return nil, false
	}
	out := make([]byte, 0, textAt+textBytes+len(d)-int(root.end)+grown)
	out = appendUint(append(out, d[:headerFixedBytes]...), uint32(textBytes), w)
	out = append(append(append(out, d[textAt:old.start]...), value.Text()...), '}')
	out = append(out, d[root.end:others]...)
	for i := range count {
		out = appendUint(out, uint32(getUint(table, i*w, w)+int(old.start)-textAt), w)
	}
	out = append(out, table[count*w:count*(w+1)]...)
	out = append(appendUint(out, uint32(d.entryStartOf(old)), w), byte(count))
	for i := range n - 1 {
		slot := getUint(d, slots+i*w, w)
		if slot&flag != 0 {
			slot += grown
		}
		out = appendUint(out, uint32(slot), w)
	}
	return append(out, d[slots+(n-1)*w:]...), true
}

// entryStartOf returns where the entry of a value with a table starts in the text of a document of the least width.
func (d Doc) entryStartOf(v Value) int {
	return getUint(d, int(v.table)-countBytes(v.Len())-widthMin, widthMin)
}
