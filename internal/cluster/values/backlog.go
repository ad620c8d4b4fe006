package values

// A Backlog tracks the size of a database's pending transactions and write sets, and reads each only once.
// The zero value is ready to use.
type Backlog struct {
	parts []backlogPart // in the order of the log
}

// A backlogPart sums up consecutive rows, of about backlogPartBytes in total.
type backlogPart struct {
	lastIndex uint64
	bytes     int64
}

// Measure returns the size of the backlog in v, to within backlogPartBytes.
func (b *Backlog) Measure(v *View) (bytes int64, err error) {
	// Rows are deleted in order, so a part is gone once its last row is.
	for len(b.parts) > 0 {
		_, exists, err := v.transactions.Get(v.tx, transactionKey(v.databaseID, b.parts[0].lastIndex))
		if err != nil {
			return 0, err
		}
		if exists {
			break
		}
		b.parts = b.parts[1:]
	}
	err = b.addNewRows(v)
	for _, part := range b.parts {
		bytes += part.bytes
	}
	return bytes, err
}

func (b *Backlog) addNewRows(v *View) error {
	if len(b.parts) == 0 {
		b.parts = []backlogPart{{}}
	}
	last := &b.parts[len(b.parts)-1]
	for row, err := range v.transactions.Ascend(v.tx, "", transactionKey(v.databaseID, last.lastIndex+1)) {
		if err != nil {
			return err
		}
		key := row.Field(transactionKeyField)
		if string(key[:databaseIDBytes]) != v.databaseID {
			break
		}
		if last.bytes >= backlogPartBytes {
			b.parts = append(b.parts, backlogPart{})
			last = &b.parts[len(b.parts)-1]
		}
		last.bytes += int64(len(key) + len(row.Field(transactionJSONField)))
		if last.lastIndex, _, err = decodeNumber("cluster-wide transaction", key[databaseIDBytes:]); err != nil {
			return err
		}
	}
	return nil
}
