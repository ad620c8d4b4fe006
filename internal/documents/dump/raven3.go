package dump

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// raven3Dialects holds the conversions for the members of a dump of RavenDB 3.
var raven3Dialects = map[string]foreign.Dialect{
	"Docs":        foreign.Raven3Document,
	"Attachments": foreign.Raven3Attachment,
	"Indexes":     foreign.Raven3Index,
	"Identities":  foreign.Raven3Identity,
}

// initRaven3Decoder prepares r to read a dump of RavenDB 3.
func (r *Reader) initRaven3Decoder() error {
	d := &dumpDecoder{text: r.text, opts: &r.opts, report: &r.report, log: &r.log}
	d.startRaven()
	d.raven.isVersion3 = true
	r.format, r.decoder = Dump, d
	return r.checkOptionsForFormat()
}

// isRaven3Dump reports whether the text is a dump of RavenDB 3, and the options allow reading it as
// one. It consumes nothing. Such a dump has no BuildVersion, and an ordinary document may begin with
// an array "Docs" too. Unless the user has set the origin, further evidence is therefore required.
func (r *Reader) isRaven3Dump() bool {
	o := &r.opts
	if o.Format != AnyFormat && o.Format != Dump || o.Origin != AnyOrigin && o.Origin != RavenDB || o.Path != "" {
		return false
	}
	head := func(n int) []byte {
		b := r.text.lookAhead(n)
		return bytes.TrimLeft(b[:min(len(b), n)], blanks)
	}
	const firstNameBytes = 64
	rest, isObject := bytes.CutPrefix(head(firstNameBytes), []byte("{"))
	rest = bytes.TrimLeft(rest, blanks)
	if !isObject || !hasPrefix(rest, []byte(`"Docs"`)) && !hasPrefix(rest, []byte(`"Indexes"`)) {
		return false
	}
	return o.Origin == RavenDB || hasRaven3Members(head(headBytesMax))
}

// hasRaven3Members reports whether a possibly truncated object consists of arrays, and has names
// that are specific to RavenDB 3.
func hasRaven3Members(object []byte) (found bool) {
	var names []string
	for name, value := range members(object) {
		if len(value) > 0 && value[0] != '[' {
			return false
		}
		has := func(property string) bool { return bytes.Contains(value, []byte(`"`+property+`"`)) }
		switch name {
		case "Docs":
			found = found || has(metadataName) && (has("Raven-Entity-Name") || has("Raven-Last-Modified") || has("@etag"))
		case "Indexes":
			found = found || has("definition") && has("Maps")
		}
		names = append(names, name)
	}
	return found || slices.Contains(names, "Docs") && slices.Contains(names, "Indexes") && slices.Contains(names, "Transformers")
}
