package workload

import (
	"fmt"
	"strconv"
)

// httpConn is a Conn that speaks Rookery's protocol.
type httpConn struct {
	*client
	db       *httpDatabase
	body     []byte
	orderBuf []byte            // scratch space for the JSON of an order
	etags    map[uint64]string // ETags of the orders that the client has cached
}

func (c *httpConn) Close() { c.close() }

func (c *httpConn) Get(order uint64) error {
	c.ifNoneMatch = ""
	return c.requestOrder("GET", order, nil, 200)
}

func (c *httpConn) GetIfChanged(order uint64) error {
	tag, ok := c.etags[order]
	if !ok {
		err := c.Get(order)
		c.etags[order] = string(c.etag)
		return err
	}
	c.ifNoneMatch = tag
	return c.requestOrder("GET", order, nil, 304)
}

func (c *httpConn) Put(order uint64) error {
	c.body = c.db.orders(c.body[:0], order)
	return c.requestOrder("PUT", order, c.body, 201)
}

// requestOrder sends a request for one order, and returns an error unless the status is want.
func (c *httpConn) requestOrder(method string, order uint64, body []byte, want int) error {
	status, err := c.do(method, c.db.base, "/docs?id=orders%2F", order, body)
	if err == nil && status != want {
		err = fmt.Errorf("%s orders/%d: status %d, want %d", method, order, status, want)
	}
	return err
}

func (c *httpConn) Batch(first, count uint64) error {
	c.body = append(c.body[:0], `{"Commands":[`...)
	for i := first; i < first+count; i++ {
		c.body = c.appendPut(c.body, i, i > first)
	}
	c.body = append(c.body, `]}`...)
	return c.doExpectSuccess("POST", c.db.base+"/bulk_docs", c.body)
}

func (c *httpConn) Patch(orders []uint64) error {
	c.body = append(c.body[:0], `{"Commands":[`...)
	for i, order := range orders {
		if i > 0 {
			c.body = append(c.body, ',')
		}
		c.body = append(c.body, `{"Type":"PATCH","Id":"orders/`...)
		c.body = strconv.AppendUint(c.body, order, 10)
		c.body = append(c.body, `","Patch":{"Script":"this.Freight += args.more","Values":{"more":1}}}`...)
	}
	c.body = append(c.body, `]}`...)
	return c.doExpectSuccess("POST", c.db.base+"/bulk_docs", c.body)
}

func (c *httpConn) Find(order uint64) error {
	c.orderBuf = c.db.orders(c.orderBuf[:0], order)
	c.body = append(append(append(c.body[:0], `{"Query":"from 'Orders' where Company = $p0 limit $p1, $p2","QueryParameters":{"p0":"`...),
		ExtractCompany(c.orderBuf)...),
		`","p1":0,"p2":25}}`...)
	return c.doExpectSuccess("POST", c.db.base+"/queries", c.body)
}

func (c *httpConn) Group() error {
	return c.doExpectSuccess("POST", c.db.base+"/queries", []byte(`{"Query":"`+groupQuery+`","WaitForNonStaleResults":true}`))
}

// Load sends one bulk insert, after which the server may close the connection.
func (c *httpConn) Load(first, count uint64) error {
	const chunkBytes = 256 << 10
	i := first
	return c.stream("POST", c.db.base+"/bulk_insert", func(part []byte) (_ []byte, more bool) {
		if i == first {
			part = append(part, '[')
		}
		for ; i < first+count && len(part) < chunkBytes; i++ {
			part = c.appendPut(part, i, i > first)
		}
		if i < first+count {
			return part, true
		}
		return append(part, ']'), false
	})
}

// appendPut appends the command that stores an order, preceded by a comma if comma is set. The
// properties have the same sequence as in the requests of RavenDB's official clients.
func (c *httpConn) appendPut(dst []byte, order uint64, comma bool) []byte {
	if comma {
		dst = append(dst, ',')
	}
	dst = append(dst, `{"Id":"orders/`...)
	dst = strconv.AppendUint(dst, order, 10)
	dst = append(dst, `","Type":"PUT","Document":`...)
	return append(c.db.orders(dst, order), '}')
}
