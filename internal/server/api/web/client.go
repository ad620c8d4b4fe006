package web

import (
	"strconv"
	"strings"
)

// Client is the kind of program that has sent a request. Handlers use it where a client library
// needs another response than the documented one. Only this file reads the headers that identify it.
type Client struct {
	library library
	version string // empty if the client sends none
}

type library uint8

const (
	noLibrary library = iota // curl, the Studio, and other programs that use HTTP directly
	rookeryGo
	nodeJS
	otherOfficial
	dotNet
)

// userAgents maps the start of a User-Agent, in lower case, to the library that sends it.
var userAgents = []struct {
	prefix  string
	library library
}{
	{"rookery-go-client/", rookeryGo},
	{"node", nodeJS},
	{"undici", nodeJS},
	{"bun/", nodeJS},
	{"deno/", nodeJS},
	{"apache-httpclient/", otherOfficial},
	{"python", otherOfficial},
	{"ravendb-go-client", otherOfficial},
	{"guzzlehttp/", otherOfficial},
	{"symfony", otherOfficial},
	{"ruby", otherOfficial},
}

// Client identifies the sender of the request, or of the multi_get that contains it. The .NET client
// has no User-Agent, but an application or a proxy may add any. It is therefore assumed for each
// client library that is not recognized.
func (r *Request) Client() Client {
	versions := r.HTTP.Header["Raven-Client-Version"]
	if versions == nil {
		return Client{}
	}
	c := Client{library: dotNet, version: FirstValue(versions)}
	agent := FirstValue(r.HTTP.Header["User-Agent"])
	for _, known := range userAgents {
		if strings.EqualFold(agent[:min(len(agent), len(known.prefix))], known.prefix) {
			c.library = known.library
			break
		}
	}
	if agent == "" && isNodeTransport(c.version, FirstValue(r.HTTP.Header["Connection"])) {
		c.library = nodeJS
	}
	return c
}

// isNodeTransport recognizes recent Node.js clients, which send no User-Agent either. It requires both
// their form of the version and their Connection header, because the .NET client must never match.
func isNodeTransport(version, connection string) bool {
	majorText, _, _ := strings.Cut(version, ".")
	major, _ := strconv.Atoi(majorText)
	return major >= 7 && strings.Count(version, ".") == 2 && connection == "keep-alive"
}

// FromOfficialClient reports whether one of RavenDB's client libraries has sent the request.
func (r *Request) FromOfficialClient() bool { return r.Client().library >= nodeJS }

// IsLibrary reports whether the client is an official one or Rookery's Go client.
func (c Client) IsLibrary() bool { return c.library != noLibrary }

// IsDotNet reports whether the client is taken for RavenDB's client for .NET.
func (c Client) IsDotNet() bool { return c.library == dotNet }

// IsVersion4 reports whether the client is a library of version 4.x.
func (c Client) IsVersion4() bool { return strings.HasPrefix(c.version, "4.") }

// WantsEmptyNotFound reports whether the client needs a 404 without a body when the one
// compare-exchange value or revision that it requested is missing. The official Python client fails
// on an empty list of values, and the Java client on a list with a null revision. The Node.js client
// is excluded: it returns null for these lists, but undefined for an empty 404.
func (c Client) WantsEmptyNotFound() bool { return c.library > nodeJS }

// WantsOperationClasses reports whether the state of an operation must name its .NET classes. The
// .NET client sends no version when it opens a WebSocket, so all WebSockets get them.
func (r *Request) WantsOperationClasses() bool {
	return r.Client().IsDotNet() || strings.EqualFold(r.HTTP.Header.Get("Upgrade"), "websocket")
}
