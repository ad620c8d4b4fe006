package api

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/running"
)

// spillBytes is how much of an answer is held back before the first byte goes out. Until then an error can still
// replace the answer, and small answers carry their length.
const spillBytes = 256 << 10

// quickBytes is how much of an answer the system keeps for any client: nobody waits for it.
const quickBytes = 16 << 10

// corkBytes is the length from which net/http sends an answer in two writes at least, and keeps nothing of it back.
const corkBytes = 8 << 10

// keepBytesMax bounds the buffer that a finished request leaves behind for the next one.
const keepBytesMax = 1 << 20

// reply is the answer of one request, built by its handler.
//
// body is appended to directly; spill, called between elements, lets long answers flow.
type reply struct {
	status int    // 0 means 200
	etag   string // without quotes; "" sends none
	header [][2]string
	body   []byte
	text   string // content type when it is not JSON

	w       http.ResponseWriter // nil inside multi_get: such an answer never flows
	out     patientWriter       // what w is, for an answer to a client
	started bool                // the head of the answer has gone out
	sent    int64               // bytes of the body that have gone out
	waited  time.Duration       // for the client to take what has flowed
	answers *answerRoom         // counts what is held; nil inside multi_get
	held    int64               // bytes of it that were made for this answer, and are large
	source  *database.DB        // what the answer is read from; nil: no database
	taken   bool                // the connection speaks another protocol now: no answer follows
	holding database.Holding    // of the state that is read
	begun   time.Time           // when the request came
	again   readAgain           // for rows of a query
	running *running.Query      // that the answer is of, while it runs; nil: none
}

var bodies = sync.Pool{New: func() any {
	b := make([]byte, 0, 4096)
	return &b
}}

// takeBody returns an empty buffer to build an answer in; giveBody takes back what became of it.
func takeBody() *[]byte {
	buf, ok := bodies.Get().(*[]byte)
	if !ok {
		buf = new([]byte)
	}
	*buf = (*buf)[:0]
	return buf
}

func giveBody(buf *[]byte, body []byte) {
	if cap(body) > keepBytesMax {
		return
	}
	*buf = body
	bodies.Put(buf)
}

func (r *reply) str(s string)   { r.body = append(r.body, s...) }
func (r *reply) raw(b []byte)   { r.body = append(r.body, b...) }
func (r *reply) int(n int64)    { r.body = strconv.AppendInt(r.body, n, 10) }
func (r *reply) quote(s string) { r.body = appendQuoted(r.body, s) }

func (r *reply) bool(b bool) { r.body = strconv.AppendBool(r.body, b) }

// set adds a header.
func (r *reply) set(name, value string) { r.header = append(r.header, [2]string{name, value}) }

// noContent answers with 204 and no body.
func (r *reply) noContent() { r.status = http.StatusNoContent }

// reset discards what the handler has written.
func (r *reply) reset() {
	r.status, r.etag, r.text = 0, "", ""
	r.header = r.header[:0]
	r.body = r.body[:0]
}

// spill sends what is there when it has grown past the bound. After the first time the status is out and an error can only
// cut the connection.
func (r *reply) spill() error {
	if len(r.body) < spillBytes || r.w == nil {
		return nil
	}
	r.start(-1)
	return r.flow()
}

// flow writes what is there to a client that takes it. What is sent is read from a snapshot, which holds back memory and disk: so a client
// that takes nothing is cut off, and one that keeps its snapshot waiting for long when others need the memory.
func (r *reply) flow() error {
	defer r.hold(len(r.body))()
	r.showHolding()
	err := r.flowing(r.body)
	r.body = r.body[:0]
	return err
}

// showHolding lists the request among those that keep a state: from now on it waits for its client.
func (r *reply) showHolding() {
	if asked := r.out.asked; asked != nil && !r.holding.IsShown() {
		r.holding.Show(asked.Method+" "+asked.URL.Path+" from "+asked.RemoteAddr, r.begun, r.interrupt)
	}
}

// flowing is flow for a part of the answer, whose head has gone out.
func (r *reply) flowing(part []byte) error {
	for len(part) > 0 {
		begun := time.Now()
		if r.running != nil && r.running.Killed() {
			return context.Canceled
		}
		n, err := r.w.Write(part[:min(len(part), spillBytes)])
		part = part[n:]
		r.sent += int64(n)
		r.waited += time.Since(begun)
		if ended := r.holding.Err(); ended != nil {
			return ended
		}
		if err != nil {
			return err
		}
		if r.waited > flowWaitTight && r.isInTheWay() {
			return &slowReaderError{waited: r.waited}
		}
	}
	return nil
}

// interrupt ends a write that waits for a client. It may be called by another goroutine than the one that answers.
func (r *reply) interrupt() {
	if r.w != nil {
		_ = r.out.setDeadline(time.Unix(1, 0)) // who has none does not wait either
	}
}

// resume lets the answer be written that follows interrupt.
func (r *reply) resume() {
	if r.w != nil {
		r.out.resume()
	}
}

// send writes the rest of the answer, or all of it.
func (r *reply) send(head bool) {
	if r.taken {
		return
	}
	if !r.started {
		r.head(len(r.body))
	}
	if head || len(r.body) == 0 {
		return
	}
	// An error here means that the client has gone, or is cut off; there is nobody left to tell.
	if len(r.body) >= corkBytes && r.out.asked.ProtoMajor == 1 { // in HTTP/2 others share the connection
		conn := r.out.conn()
		cork(conn, true)
		defer cork(conn, false)
	}
	if r.started || len(r.body) >= quickBytes {
		_ = r.flow()
		return
	}
	n, _ := r.out.ResponseWriter.Write(r.body) // the system takes it at once
	r.sent += int64(n)
}

var (
	jsonType      = []string{"application/json; charset=utf-8"}
	serverVersion = []string{CompatibleVersion}
)

// headers sets those that do not speak of the body.
func (r *reply) headers() {
	h := r.w.Header()
	h["Raven-Server-Version"] = serverVersion
	if r.etag != "" {
		h["Etag"] = []string{`"` + r.etag + `"`}
	}
	for _, kv := range r.header {
		h.Set(kv[0], kv[1])
	}
}

// head writes status and headers. length -1 means that it is not known yet.
func (r *reply) head(length int) {
	r.headers()
	h := r.w.Header()
	if r.status == 0 {
		r.status = http.StatusOK
	}
	if r.status != http.StatusNoContent && r.status != http.StatusNotModified {
		if r.text != "" {
			h["Content-Type"] = []string{r.text}
		} else {
			h["Content-Type"] = jsonType
		}
		if length >= 0 {
			h["Content-Length"] = []string{strconv.Itoa(length)}
		}
	}
	r.w.WriteHeader(r.status)
}
