package snmp

import (
	"crypto/subtle"
	"encoding/binary"
	"time"

	"github.com/gosnmp/gosnmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Access specifies which requests an agent accepts.
type Access struct {
	V2c       bool
	Community string

	V3                               bool
	User                             string
	AuthProtocol, AuthPassword       string
	PrivacyProtocol, PrivacyPassword string // unless the protocol is "None", requests must be encrypted
	SkipTimeWindow                   bool   // accept requests of any age
}

var (
	authProtocols = map[string]gosnmp.SnmpV3AuthProtocol{
		"MD5": gosnmp.MD5, "SHA1": gosnmp.SHA, "SHA224": gosnmp.SHA224,
		"SHA256": gosnmp.SHA256, "SHA384": gosnmp.SHA384, "SHA512": gosnmp.SHA512,
	}
	privacyProtocols = map[string]gosnmp.SnmpV3PrivProtocol{
		"NONE": gosnmp.NoPriv, "DES": gosnmp.DES, "AES": gosnmp.AES, "AES192": gosnmp.AES192, "AES256": gosnmp.AES256,
	}
)

// The counters that identify reports (RFC 3414, section 5).
const (
	notInTimeWindows = "1.3.6.1.6.3.15.1.1.2.0"
	unknownEngineIDs = "1.3.6.1.6.3.15.1.1.4.0"
)

// Validate returns an error if the credentials of an enabled version are unusable.
func (c *Access) Validate() error {
	_, knownAuth := authProtocols[unicode15.ToUpper(c.AuthProtocol)]
	privacy, knownPrivacy := privacyProtocols[unicode15.ToUpper(c.PrivacyProtocol)]
	switch {
	case c.V2c && (c.Community == "" || len(c.Community) > communityBytesMax):
		return fault.Errorf(fault.Invalid, "the community must have 1 to %d bytes", communityBytesMax)
	case !c.V3:
		return nil
	case c.User == "" || len(c.User) > userBytesMax:
		return fault.Errorf(fault.Invalid, "the user name must have 1 to %d bytes", userBytesMax)
	case !knownAuth:
		return fault.Errorf(fault.Invalid,
			"the authentication protocol is %q: expected MD5, SHA1, SHA224, SHA256, SHA384 or SHA512", c.AuthProtocol)
	case !knownPrivacy:
		return fault.Errorf(fault.Invalid,
			"the privacy protocol is %q: expected None, DES, AES, AES192 or AES256", c.PrivacyProtocol)
	case c.AuthPassword == "" || privacy != gosnmp.NoPriv && c.PrivacyPassword == "":
		return fault.Errorf(fault.Invalid, "a password is empty")
	}
	return nil
}

// userParameters derives the keys of the user for an engine.
func (c *Access) userParameters(engineID []byte) (*gosnmp.UsmSecurityParameters, error) {
	if !c.V3 {
		return &gosnmp.UsmSecurityParameters{}, nil
	}
	user := &gosnmp.UsmSecurityParameters{
		AuthoritativeEngineID:    string(engineID),
		UserName:                 c.User,
		AuthenticationProtocol:   authProtocols[unicode15.ToUpper(c.AuthProtocol)],
		AuthenticationPassphrase: c.AuthPassword,
		PrivacyProtocol:          privacyProtocols[unicode15.ToUpper(c.PrivacyProtocol)],
		PrivacyPassphrase:        c.PrivacyPassword,
	}
	return user, user.InitSecurityKeys()
}

// authorize reports whether a decoded request may read variables. If it may not, report is nil, or
// a message from which a manager learns the ID and the time of the engine.
func (a *Agent) authorize(request *gosnmp.SnmpPacket) (ok bool, report []byte) {
	access := &a.opts.Access
	if request.Version == gosnmp.Version2c {
		return access.V2c && subtle.ConstantTimeCompare([]byte(request.Community), []byte(access.Community)) == 1, nil
	}
	// The decoder has verified the signature, except for another security model and for a discovery
	// request, which has no engine ID.
	sender, isUSM := request.SecurityParameters.(*gosnmp.UsmSecurityParameters)
	switch {
	case request.Version != gosnmp.Version3 || !access.V3:
		return false, nil
	case !isUSM || request.SecurityModel != gosnmp.UserSecurityModel:
		return false, nil
	case sender.AuthoritativeEngineID != a.user.AuthoritativeEngineID:
		return false, a.report(request, unknownEngineIDs, gosnmp.NoAuthNoPriv)
	case sender.UserName != access.User || request.MsgFlags&gosnmp.AuthNoPriv == 0:
		return false, nil
	case !access.SkipTimeWindow && !a.isInTimeWindow(sender):
		return false, a.report(request, notInTimeWindows, gosnmp.AuthNoPriv)
	}
	return request.MsgFlags&gosnmp.AuthPriv == a.level() && request.ContextName == "", nil
}

// level returns the security level of requests and responses.
func (a *Agent) level() gosnmp.SnmpV3MsgFlags {
	if a.user.PrivacyProtocol == gosnmp.NoPriv {
		return gosnmp.AuthNoPriv
	}
	return gosnmp.AuthPriv
}

// engineTime returns the seconds since the agent started.
func (a *Agent) engineTime() int64 { return int64(max(a.opts.Now().Sub(a.startedAt), 0) / time.Second) }

func (a *Agent) isInTimeWindow(sender *gosnmp.UsmSecurityParameters) bool {
	offset := int64(sender.AuthoritativeEngineTime) - a.engineTime()
	return sender.AuthoritativeEngineBoots == a.opts.Boots && max(offset, -offset) <= timeWindowSeconds
}

// report returns an encoded report, or nil if the request does not ask for reports.
func (a *Agent) report(request *gosnmp.SnmpPacket, counter string, level gosnmp.SnmpV3MsgFlags) []byte {
	if request.MsgFlags&gosnmp.Reportable == 0 {
		return nil
	}
	a.reports[counter]++
	response := a.newResponse(request)
	response.PDUType = gosnmp.Report
	response.MsgFlags = level
	response.Variables = []gosnmp.SnmpPDU{{Name: counter, Type: gosnmp.Counter32, Value: a.reports[counter]}}
	return encode(response)
}

// newResponse returns a response without variables.
func (a *Agent) newResponse(request *gosnmp.SnmpPacket) *gosnmp.SnmpPacket {
	response := &gosnmp.SnmpPacket{Version: request.Version, PDUType: gosnmp.GetResponse, RequestID: request.RequestID}
	if request.Version != gosnmp.Version3 {
		response.Community = request.Community
		return response
	}
	a.salt++
	user := a.user.Copy().(*gosnmp.UsmSecurityParameters)
	// The name comes from the request, so that a discovery does not reveal the configured name.
	user.UserName = request.SecurityParameters.(*gosnmp.UsmSecurityParameters).UserName
	user.AuthoritativeEngineBoots = a.opts.Boots
	user.AuthoritativeEngineTime = uint32(a.engineTime())
	user.PrivacyParameters = binary.BigEndian.AppendUint64(nil, a.salt)

	response.MsgID = request.MsgID
	response.MsgMaxSize = requestBytesMax
	response.MsgFlags = a.level()
	response.SecurityModel = gosnmp.UserSecurityModel
	response.SecurityParameters = user
	response.ContextEngineID = user.AuthoritativeEngineID
	return response
}
