package snmp

import (
	"errors"
	"log/slog"
	"net"
	"slices"
	"sort"
	"time"

	"github.com/gosnmp/gosnmp"
)

// Options configures an Agent. All fields are required.
type Options struct {
	Access   Access
	EngineID []byte
	Boots    uint32      // higher than at every earlier start with this EngineID
	Salt     uint64      // a random first salt for encryption
	Tree     func() Tree // returns the current variables; called only for authorized requests
	Now      func() time.Time
	Logger   *slog.Logger
}

// Agent responds to Get, GetNext and GetBulk requests. It is not safe for concurrent use.
type Agent struct {
	opts      Options
	startedAt time.Time
	user      *gosnmp.UsmSecurityParameters // with the keys for this engine
	decoder   *gosnmp.GoSNMP
	salt      uint64
	reports   map[string]uint32 // number of reports sent, by the OID of their counter
}

// NewAgent returns an agent, or the error of Access.Validate.
func NewAgent(opts Options) (*Agent, error) {
	if err := opts.Access.Validate(); err != nil {
		return nil, err
	}
	user, err := opts.Access.userParameters(opts.EngineID)
	if err != nil {
		return nil, err
	}
	decoder := &gosnmp.GoSNMP{
		Version:            gosnmp.Version3, // also decodes the other versions
		SecurityModel:      gosnmp.UserSecurityModel,
		MsgFlags:           gosnmp.AuthNoPriv,
		SecurityParameters: user,
	}
	return &Agent{
		opts: opts, startedAt: opts.Now(), user: user, decoder: decoder, salt: opts.Salt, reports: map[string]uint32{},
	}, nil
}

// Serve responds to requests until conn is closed.
func (a *Agent) Serve(conn net.PacketConn) {
	buf := make([]byte, 1<<16) // holds any datagram; Windows reports a truncated one as an error
	for {
		n, from, err := conn.ReadFrom(buf)
		if err != nil {
			if !errors.Is(err, net.ErrClosed) {
				a.opts.Logger.Error("stopped receiving SNMP requests", "err", err)
			}
			return
		}
		response := a.Respond(buf[:n:n])
		if response == nil {
			a.opts.Logger.Debug("dropped an invalid or unauthorized SNMP request", "from", from)
		} else if _, err := conn.WriteTo(response, from); err != nil {
			a.opts.Logger.Debug("failed to send an SNMP response", "err", err)
		}
	}
}

// Respond returns the response to a message, or nil if the message is invalid or not authorized. It
// may overwrite message.
func (a *Agent) Respond(message []byte) []byte {
	request := a.decode(message)
	if request == nil {
		return nil
	}
	if ok, report := a.authorize(request); !ok {
		return report
	}
	response := a.newResponse(request)
	if len(request.Variables) > variablesMax {
		return encodeTooBig(response)
	}
	oids := make([]OID, len(request.Variables))
	for i, v := range request.Variables {
		var err error
		if oids[i], err = ParseOID(v.Name); err != nil {
			return nil
		}
	}
	switch request.PDUType {
	case gosnmp.GetRequest:
		response.Variables = get(a.opts.Tree(), oids)
	case gosnmp.GetNextRequest:
		response.Variables = getNext(a.opts.Tree(), oids)
	case gosnmp.GetBulkRequest:
		response.Variables = getBulk(a.opts.Tree(), oids, int(request.NonRepeaters), request.MaxRepetitions)
	case gosnmp.SetRequest:
		response.Error = gosnmp.NoAccess
		response.ErrorIndex = uint8(min(1, len(oids)))
		for _, oid := range oids {
			response.Variables = append(response.Variables, binding(oid, Value{syntax: gosnmp.Null}))
		}
	default:
		return nil
	}
	return encodeWithinLimit(request, response)
}

// decode returns nil for a message that is malformed or has a wrong signature. It uses UnmarshalTrap,
// because SnmpDecodePacket does not verify signatures.
func (a *Agent) decode(message []byte) *gosnmp.SnmpPacket {
	if len(message) > requestBytesMax {
		return nil
	}
	// The library parses bytes from unauthenticated senders. A bug in it must not stop the server.
	defer func() { _ = recover() }()
	request, err := a.decoder.UnmarshalTrap(message, false)
	if err != nil {
		return nil
	}
	return request
}

func binding(oid OID, v Value) gosnmp.SnmpPDU {
	return gosnmp.SnmpPDU{Name: oid.String(), Type: v.syntax, Value: v.Data}
}

func get(tree Tree, oids []OID) []gosnmp.SnmpPDU {
	list := make([]gosnmp.SnmpPDU, len(oids))
	for i, oid := range oids {
		v, ok := tree.Find(oid)
		if !ok {
			v.Value.syntax = gosnmp.NoSuchObject
		}
		list[i] = binding(oid, v.Value)
	}
	return list
}

// getNext returns the successor of each OID, and advances oids to those successors.
func getNext(tree Tree, oids []OID) []gosnmp.SnmpPDU {
	list := make([]gosnmp.SnmpPDU, len(oids))
	for i := range oids {
		v, ok := tree.next(oids[i])
		if ok {
			oids[i] = v.OID
		} else {
			v.Value.syntax = gosnmp.EndOfMibView
		}
		list[i] = binding(oids[i], v.Value)
	}
	return list
}

// getBulk implements RFC 3416, section 4.2.3.
func getBulk(tree Tree, oids []OID, nonRepeaters int, repetitions uint32) []gosnmp.SnmpPDU {
	nonRepeaters = min(nonRepeaters, len(oids))
	list := getNext(tree, oids[:nonRepeaters])
	hasValue := func(v gosnmp.SnmpPDU) bool { return v.Type != gosnmp.EndOfMibView }
	for range repetitions {
		row := getNext(tree, oids[nonRepeaters:])
		list = append(list, row...)
		if len(list) >= variablesMax || !slices.ContainsFunc(row, hasValue) {
			break
		}
	}
	return list[:min(len(list), variablesMax)]
}

// encodeWithinLimit encodes a response. If it is too large, a response to GetBulk loses its last
// variables, and any other response becomes the error tooBig.
func encodeWithinLimit(request, response *gosnmp.SnmpPacket) []byte {
	limit := responseBytesMax
	if request.Version == gosnmp.Version3 {
		limit = int(min(max(request.MsgMaxSize, responseBytesMin), responseBytesMax))
	}
	if message := encode(response); len(message) <= limit {
		return message
	}
	if request.PDUType != gosnmp.GetBulkRequest {
		return encodeTooBig(response)
	}
	all := response.Variables
	fitting := sort.Search(len(all), func(last int) bool {
		response.Variables = all[:last+1]
		return len(encode(response)) > limit
	})
	if fitting == 0 {
		return encodeTooBig(response)
	}
	response.Variables = all[:fitting]
	return encode(response)
}

func encodeTooBig(response *gosnmp.SnmpPacket) []byte {
	response.Error = gosnmp.TooBig
	response.ErrorIndex = 0
	response.Variables = nil
	return encode(response)
}

// encode returns nil if the response repeats an OID of the request that cannot be encoded.
func encode(response *gosnmp.SnmpPacket) []byte {
	message, err := response.MarshalMsg()
	if err != nil {
		return nil
	}
	return message
}
