package dump

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// pathDecoder reads the documents at a path in each top-level object of a file. A file has several
// such objects, called pages, if it holds the responses of a paginated API. The pages follow each
// other, or are the elements of a top-level array.
//
// The value at the path, called the list, is either an array of documents, or an object that maps
// keys to documents. If the path has no names, the top-level array or object is itself the list.
// Everything else is skipped without being buffered.
type pathDecoder struct {
	text            *window
	itemBytesMax    int
	path            []string
	givenPath       string   // the path as the user gave it
	expectedMembers []string // members outside of the path that are skipped without a note in the report
	log             *foreign.Log

	open []container // stack of open arrays and objects
	// depth is the number of open objects, including the list if it is an object. Outside of the
	// list, path[depth-1] is the member to enter in the innermost open object.
	depth     int
	pathFound bool     // the current page contains the path
	skipped   []string // the first members of the current page that are not on the path
	key       string   // name of the member that holds the current document; empty if the list is an array
}

// container is an array or object that a pathDecoder has entered.
type container struct {
	closer     byte
	isList     bool // the values in the container are the documents
	afterValue bool // a value was just read, so a comma or the closer must follow
}

// splitPath splits a path into names. It also accepts the notation of jq and JSONPath: $.a.b[]
// means a.b.
func splitPath(path string) (names []string) {
	for rest := strings.TrimPrefix(strings.TrimPrefix(path, "$."), "."); rest != "" && rest != "$"; {
		var name string
		name, rest = jsondoc.CutPath(rest)
		names = append(names, name)
	}
	return names
}

// pathLocation names the part that a pathDecoder reads, in error messages.
const pathLocation = "the list of documents"

func (d *pathDecoder) next() (Kind, Position, error) {
	for {
		found, err := d.step()
		if err != nil {
			return 0, Position{}, wrapTruncation(pathLocation, err)
		}
		if found {
			return Documents, d.text.position(0), nil
		}
	}
}

// step consumes one bracket, comma or member, and reports whether a document is next.
func (d *pathDecoder) step() (found bool, err error) {
	c, ok := d.text.peek()
	switch {
	case !ok && len(d.open) == 0 && d.text.readError() == nil:
		return false, d.end()
	case !ok:
		return false, errTruncated
	case len(d.open) == 0 && c == '[':
		d.push(']', len(d.path) == 0)
		return false, nil
	case len(d.open) == 0:
		return false, d.beginPage(c)
	}
	top := &d.open[len(d.open)-1]
	switch {
	case c == top.closer:
		return false, d.pop()
	case top.afterValue && c != ',':
		return false, &SyntaxError{At: d.text.position(0), Msg: fmt.Sprintf("a comma or %c was expected", top.closer)}
	case top.afterValue:
		d.text.advance(1)
		top.afterValue = false
		return false, nil
	}
	top.afterValue, d.key = true, ""
	switch {
	case top.closer == '}':
		return d.enterMember(top.isList)
	case top.isList:
		return true, nil
	}
	return false, d.beginPage(c)
}

// listIsObject reports whether the list that is being read is an object that maps keys to
// documents.
func (d *pathDecoder) listIsObject() bool { return d.open[len(d.open)-1].closer == '}' }

func (d *pathDecoder) beginPage(c byte) error {
	if c != '{' {
		return &SyntaxError{At: d.text.position(0), Msg: "an object was expected"}
	}
	d.pathFound, d.skipped = len(d.path) == 0, d.skipped[:0]
	d.push('}', d.pathFound)
	return nil
}

func (d *pathDecoder) push(closer byte, isList bool) {
	d.text.advance(1)
	d.open = append(d.open, container{closer: closer, isList: isList})
	if closer == '}' {
		d.depth++
	}
}

// pop consumes the closing bracket of the innermost container. It returns a *SyntaxError if that
// bracket ends a page in which the path was not found.
func (d *pathDecoder) pop() error {
	closer := d.open[len(d.open)-1].closer
	if d.open = d.open[:len(d.open)-1]; closer == '}' {
		d.depth--
	}
	if closer == '}' && d.depth == 0 && !d.pathFound {
		names := make([]string, len(d.skipped))
		for i, name := range d.skipped {
			names[i] = quote(name)
		}
		hint := "the object that ends here has " + strings.Join(names, ", ")
		if len(names) == 0 {
			hint = "the object that ends here is empty"
		}
		return &SyntaxError{At: d.text.position(0), Msg: "there is nothing at the path " + quote(d.givenPath), Hint: hint}
	}
	d.text.advance(1)
	return nil
}

// enterMember consumes the name of a member, and either enters or skips its value. Inside the list,
// the value is a document.
func (d *pathDecoder) enterMember(inList bool) (found bool, err error) {
	_, name, err := d.text.readMemberName()
	if err != nil || inList {
		d.key = name
		return inList, err
	}
	c, isLastName := d.text.buffered()[0], d.depth == len(d.path)
	switch {
	case name != d.path[d.depth-1]:
		d.recordSkipped(strings.Join(append(d.path[:d.depth-1:d.depth-1], name), "."))
		_, _, err = d.text.scanValue(0, false)
	case c == '{':
		d.push('}', isLastName)
		d.pathFound = d.pathFound || isLastName
	case c == '[' && isLastName:
		d.push(']', true)
		d.pathFound = true
	case isLastName:
		err = &SyntaxError{
			At: d.text.position(0), Msg: "the value at the path " + quote(d.givenPath) + " is neither an array nor an object",
		}
	default:
		err = &SyntaxError{At: d.text.position(0), Msg: quote(name) + " is not an object", Hint: "the path must end at the list of documents"}
	}
	return false, err
}

func (d *pathDecoder) recordSkipped(name string) {
	if len(d.skipped) < skippedNamesMax {
		d.skipped = append(d.skipped, name)
	}
	if !slices.Contains(d.expectedMembers, name) {
		d.log.CountWithExample(foreign.Finding{What: "properties outside of " + quote(d.givenPath) + " skipped"}, name)
	}
}

// end is called after the last page, and returns io.EOF. It adds a warning if that page shows that
// a DynamoDB scan stopped before the end of the table.
func (d *pathDecoder) end() error {
	if slices.Contains(d.skipped, "LastEvaluatedKey") || slices.Contains(d.skipped, "NextToken") {
		d.log.AddOmission(foreign.Finding{
			What: "the scan stopped before the end of the table", Remedy: "run it again without --max-items and --no-paginate",
		})
	}
	return io.EOF
}

func (d *pathDecoder) consume(keep bool) ([]byte, error) {
	body, err := consumeValue(d.text, d.itemBytesMax, keep)
	return body, wrapTruncation(pathLocation, err)
}
