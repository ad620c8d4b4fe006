package index

import (
	"context"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// An auto map-reduce index groups temporal strings as they are written, because it could not tell
// which spelling to show once documents have left a group. Its groups are right as long as each key
// has one notation. To detect the opposite, every result has the notations of its keys as terms in
// notationField: the position of the key, a space, and the output of scalar.AppendNotation.
const notationField = "notation()"

// keyNotations computes notationField for the results of one index.
type keyNotations struct {
	keyCount int // 0 for a static index
	values   []jsondoc.Value
	text     []byte
	docs     []byte // backing buffer for values
	parser   jsondoc.Parser
}

// appendField appends notationField if a key of the result is temporal. The field is valid until the
// next call.
func (n *keyNotations) appendField(fields []entry.Field, result jsondoc.Value) []entry.Field {
	n.values, n.docs = n.values[:0], n.docs[:0]
	for i := range n.keyCount {
		result.At(i).Flatten(func(v jsondoc.Value) bool {
			if v.Kind() == jsondoc.String {
				n.add(i, v)
			}
			return true
		})
	}
	if len(n.values) == 0 {
		return fields
	}
	options := &entry.Options{Indexing: entry.Exact}
	return append(fields, entry.Field{Name: notationField, Value: n.values[0], ExtraValues: n.values[1:], Options: options})
}

func (n *keyNotations) add(key int, v jsondoc.Value) {
	var buf [64]byte
	var isTemporal bool
	n.text = append(strconv.AppendInt(append(n.text[:0], '"'), int64(key), 10), ' ')
	if n.text, isTemporal = scalar.AppendNotation(n.text, v.Bytes(buf[:0])); !isTemporal {
		return
	}
	start := len(n.docs)
	if docs, err := n.parser.Append(n.docs, append(n.text, '"')); err == nil { // A notation needs no escapes.
		n.docs = docs
		n.values = append(n.values, jsondoc.Doc(docs[start:]).Root())
	}
}

// HasExactGroups reports whether an auto map-reduce index has the groups that a scan would find. It
// may lack them if a key has temporal strings in several notations, or if a document has ever exceeded
// a limit.
func (sn *Snapshot) HasExactGroups(ctx context.Context) (bool, error) {
	if sn.progress.maps.failures > 0 || sn.progress.groups.failures > 0 {
		return false, nil
	}
	if f, err := sn.Reader.Field(notationField); f == nil || err != nil {
		return err == nil, err
	}
	previous := ""
	for term, err := range sn.Reader.Terms(ctx, notationField, "") {
		key, _, _ := strings.Cut(term.Text, " ")
		if err != nil || key == previous {
			return false, err
		}
		previous = key
	}
	return true, nil
}
