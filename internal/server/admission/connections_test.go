package admission

import (
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

type fakeConn struct {
	net.Conn
	hasDeadline bool
}

func (c *fakeConn) SetReadDeadline(time.Time) error {
	c.hasDeadline = true
	return nil
}

func TestConnLimiter_ClosesLongestIdleConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewConnLimiter(0)
		l.limit = 3
		connect := func(wantDelay time.Duration, states ...http.ConnState) *fakeConn {
			t.Helper()
			<-time.After(time.Minute)
			conn, start := new(fakeConn), time.Now()
			l.ConnState(conn, http.StateNew)
			if got := time.Since(start); got != wantDelay {
				t.Errorf("accepting took %v, want %v", got, wantDelay)
			}
			for _, state := range states {
				l.ConnState(conn, state)
			}
			return conn
		}
		busy := connect(0, http.StateIdle, http.StateActive)
		older, newer := connect(0, http.StateIdle), connect(0, http.StateIdle)
		connect(0)
		if !older.hasDeadline || newer.hasDeadline {
			t.Errorf("closed the older connection: %t, the newer: %t; want only the older", older.hasDeadline, newer.hasDeadline)
		}
		l.ConnState(older, http.StateClosed)
		connect(0)
		connect(acceptDelayMax)
		if busy.hasDeadline || l.Open() != 4 {
			t.Errorf("closed the busy connection: %t, %d are open; want false and 4", busy.hasDeadline, l.Open())
		}
	})
}
