package jsondoc

// ReplaceLast returns a copy of d in which the last field of the root object has the given value.
// It is a fast path that does not parse the rest of d again, meant for replacing "@metadata", which
// usually comes last.
//
// It applies only if all of these conditions hold. Otherwise it returns false, and the caller
// should use Set.
//   - The old and the new value are both non-empty objects.
//   - The new value has at most linearFieldsMax fields, and contains no non-empty array or object.
//     Its index is then a single table: a slot and a fingerprint for each field, the start, and a
//     one-byte count.
//   - d, value and the result all use the smallest offset width, whose width code (byte 1) is 0.
func ReplaceLast(d, value Doc) (Doc, bool) {
	const w = widthMin
	root, replacement := d.Root(), value.Root()
	if d[1] != 0 || value[1] != 0 || root.Kind() != Object || root.table == 0 || replacement.Kind() != Object || replacement.table == 0 {
		return nil, false
	}
	rootFieldCount, newFieldCount := root.Len(), replacement.Len()
	_, old := root.Entry(rootFieldCount - 1)
	textStart, newTable := headerFixedBytes+w, value[replacement.end:]
	textBytes := int(old.start) - textStart + len(value.Text()) + len("}")
	if old.Kind() != Object || old.table == 0 || minOffsetWidth(textBytes) != w || newFieldCount > linearFieldsMax || len(newTable) != newFieldCount*(w+1)+w+1 {
		return nil, false
	}
	// The index of d consists of the tables of the earlier fields, the tables of the old value, and
	// the root's table, in this order. The root's slots therefore begin where the old value's table
	// ends. The result keeps the tables of the earlier fields, which end at keptTablesEnd, and
	// replaces the old value's tables with the single table of the new value. That changes the
	// distance from the root's table to each kept table by indexGrowth, so the root's slots are
	// adjusted by that amount.
	//
	// The result is assembled in the order of format.go: the header, the text, the kept tables, the
	// new value's table with its slots converted to offsets in the new text, and the root's table.
	flag, rootSlotsOff, keptTablesEnd := int(slotFlag(w)), int(old.table), int(root.end)
	for i := range rootFieldCount - 1 {
		if slot := getUint(d, rootSlotsOff+i*w, w); slot&flag != 0 {
			keptTablesEnd = len(d) - slot&^flag
		}
	}
	indexGrowth := len(newTable) - (rootSlotsOff - keptTablesEnd)
	if len(d)-int(root.end)+indexGrowth >= flag { // a table distance might not fit in a slot
		return nil, false
	}
	out := make([]byte, 0, textStart+textBytes+len(d)-int(root.end)+indexGrowth)
	out = appendUint(append(out, d[:headerFixedBytes]...), uint32(textBytes), w)
	out = append(append(append(out, d[textStart:old.start]...), value.Text()...), '}')
	out = append(out, d[root.end:keptTablesEnd]...)
	for i := range newFieldCount {
		out = appendUint(out, uint32(getUint(newTable, i*w, w)+int(old.start)-textStart), w)
	}
	out = append(out, newTable[newFieldCount*w:newFieldCount*(w+1)]...)
	out = append(appendUint(out, uint32(d.entryOffset(old)), w), byte(newFieldCount))
	for i := range rootFieldCount - 1 {
		slot := getUint(d, rootSlotsOff+i*w, w)
		if slot&flag != 0 {
			slot += indexGrowth
		}
		out = appendUint(out, uint32(slot), w)
	}
	return append(out, d[rootSlotsOff+(rootFieldCount-1)*w:]...), true
}

// entryOffset returns the text offset of the entry that contains v. v must have a table, and d must
// use the smallest offset width.
func (d Doc) entryOffset(v Value) int {
	return getUint(d, int(v.table)-countBytes(v.Len())-widthMin, widthMin)
}
