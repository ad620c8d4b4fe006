package docapi

import (
	"net"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// readIdempotency reads the write ID that makes a request safe to retry, and returns nil if there
// is none. A write ID is the name that the client gives itself, a slash, and the sequence number of
// the write. A retry also lists the nodes that may have received an earlier attempt
// (web.TriedNodesHeader).
//
// After the write has run, respond is called to render the response that is stored in its receipt.
func readIdempotency(r *web.Request, respond func(*web.Response)) (*database.Idempotency, error) {
	if r.Header[web.WriteIDHeader] == nil {
		return nil, nil
	}
	text := web.FirstValue(r.Header[web.WriteIDHeader])
	writer, digits, _ := strings.Cut(text, "/")
	number, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || writer == "" || len(writer) > receipt.WriterBytesMax {
		return nil, &web.InvalidError{
			What: "header " + web.WriteIDHeader, Value: web.Truncate(text),
			Want: "a name of up to " + strconv.Itoa(receipt.WriterBytesMax) + " bytes, a slash and a number",
		}
	}
	ctx := r.HTTP.Context()
	conn, _ := ctx.Value(web.ConnKey{}).(net.Conn)
	return &database.Idempotency{
		ID:             receipt.ID{Writer: writer, Number: number},
		AttemptedNodes: strings.FieldsFunc(unicode15.ToUpper(strings.Join(r.Header[web.TriedNodesHeader], ",")), func(c rune) bool { return c == ',' || c == ' ' }),
		BuildResponse: func() ([]byte, error) {
			// Roll the write back if the client has disconnected. The client may have retried on
			// another node, and this attempt must not get a later timestamp than that retry. The
			// database has already assigned this write's modification time when it calls Respond,
			// so a client that is still waiting now can only retry at a later time.
			if ctx.Err() != nil || web.PeerClosed(conn) {
				return nil, fault.Errorf(fault.Unavailable, "the client closed the connection, so the write was not applied")
			}
			var stored web.Response
			respond(&stored)
			return stored.Buf, nil
		},
	}, nil
}

// respondWithReceipt responds to a write with the response stored in its receipt, and with the
// write's position, which the client can use to read its own write on another node. It returns an
// error for the retry of a write whose response was too large to store.
func respondWithReceipt(r *web.Request, idempotency *database.Idempotency) error {
	if idempotency.Out.Response == nil {
		return fault.Errorf(fault.TooLarge,
			"write %s was applied earlier, but its response had more than %d bytes and was not kept: load the"+
				" documents again",
			idempotency.ID, receipt.ResponseBytesMax)
	}
	r.SetHeader(web.PositionHeader, idempotency.Out.Position)
	r.Raw(idempotency.Out.Response)
	return nil
}
