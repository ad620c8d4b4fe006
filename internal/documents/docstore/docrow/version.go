package docrow

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"

	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// Version is one of the conflicting versions of a document. It is stored as a document row whose
// first field ends in a zero byte. A version that is a deletion has no Data.
type Version struct {
	Document
	Deleted bool
	Origin  Origin
}

// AppendJSON appends the version in the form used in responses and dumps. Doc is null for a
// deletion.
func (v *Version) AppendJSON(dst []byte) []byte {
	dst = jsondoc.AppendString(append(dst, `{"Id":`...), v.ID)
	dst = jsondoc.AppendString(append(dst, `,"Collection":`...), v.Collection)
	dst = timestamp.Append(append(dst, `,"LastModified":"`...), v.LastModified)
	dst = jsondoc.AppendString(append(dst, `","ChangeVector":`...), v.ChangeVector)
	dst = append(dst, `,"Doc":`...)
	if v.Deleted {
		return append(dst, "null}"...)
	}
	return append(v.Document.AppendJSON(dst), '}')
}
