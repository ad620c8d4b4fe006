package seriesstore

// DecodeRecord exports decodeRecord.
var DecodeRecord = decodeRecord

// AppendRecord exports Record.append.
func AppendRecord(dst []byte, r *Record) []byte { return r.append(dst) }
