package docrow

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"

	"github.com/rookerydb/rookery/internal/base/instant"
)

// Version is one of the states of a document in conflict. Its row is that of a document, whose first field ends in a zero byte; it has no Data where the document was deleted.
type Version struct {
	Document
	Deleted bool
	Origin  Origin
}

// AppendJSON appends the version as clients read it, and as it stands in dumps: Doc is null where the document was deleted.
func (v *Version) AppendJSON(dst []byte) []byte {
	dst = jsondoc.AppendString(append(dst, `{"Id":`...), v.ID)
	dst = jsondoc.AppendString(append(dst, `,"Collection":`...), v.Collection)
	dst = instant.Append(append(dst, `,"LastModified":"`...), v.LastModified)
	dst = jsondoc.AppendString(append(dst, `","ChangeVector":`...), v.ChangeVector)
	dst = append(dst, `,"Doc":`...)
	if v.Deleted {
		return append(dst, "null}"...)
	}
	return append(v.Document.AppendJSON(dst), '}')
}
