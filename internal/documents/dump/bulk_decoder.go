package dump

import (
	"errors"
	"io"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// bulkDecoder reads the body of an Elasticsearch _bulk request. An action line and its document
// form one item, so a Mark never falls between them.
type bulkDecoder struct {
	linesDecoder
}

// consume consumes an action line and the document in the next line. It returns them combined in
// the form of an Elasticsearch search hit, which foreign.Elastic converts. The actions "delete" and
// "update" cannot be imported, and are bad items. No document follows a "delete".
func (d *bulkDecoder) consume(keep bool) ([]byte, error) {
	line, err := d.linesDecoder.consume(true)
	if err != nil {
		return nil, err
	}
	action, _ := jsondoc.Parse(line) // invalid JSON yields no verb
	verb, target := foreign.ParseBulkAction(action.Root())
	switch verb {
	case "":
		return nil, &badItemError{&ShapeError{Msg: `an action such as {"index":{"_id":"1"}} was expected`}}
	case "delete":
		return nil, &badItemError{&ShapeError{Msg: "the bulk action delete cannot be imported"}}
	}
	if _, _, err = d.next(); errors.Is(err, io.EOF) {
		return nil, &truncation{"a bulk action"}
	} else if err != nil {
		return nil, err
	}
	if line, err = d.linesDecoder.consume(keep); err != nil || !keep {
		return nil, err
	}
	if verb == "update" {
		return nil, &badItemError{&ShapeError{Msg: "the bulk action update cannot be imported"}}
	}
	if _, err = jsondoc.Parse(line); err != nil {
		return nil, &badItemError{&ShapeError{Msg: "the document in the next line: " + errorReason(err)}}
	}
	return foreign.AppendHit(nil, target, line), nil
}
