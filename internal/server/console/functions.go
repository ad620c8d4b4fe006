package console

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script"
)

// ErrInternals is returned for a script that uses the internal objects of a RavenDB server.
var ErrInternals = errors.New("the script uses server.ServerStore")

// function is a method of the object server, or of a database object.
type function struct {
	name     string
	method   string
	route    string // if it ends with "=", the function's argument is appended
	property string // the property of the response to return; empty for the whole response
}

var functions = []function{
	{"server.cluster", "GET", "/admin/cluster/status", ""},
	{"server.stats", "GET", "/admin/stats", ""},
	{"server.alerts", "GET", "/admin/alerts", ""},
	{"server.databases", "GET", "/databases?namesOnly=true", "Databases"},
	{"database.stats", "GET", "/databases/{db}/stats", ""},
	{"database.collections", "GET", "/databases/{db}/collections/stats", "Collections"},
	{"database.indexes", "GET", "/databases/{db}/indexes/stats", "Results"},
	{"database.stopIndex", "POST", "/databases/{db}/admin/indexes/stop?name=", ""},
	{"database.startIndex", "POST", "/databases/{db}/admin/indexes/start?name=", ""},
	{"database.disableIndex", "POST", "/databases/{db}/admin/indexes/disable?name=", ""},
	{"database.enableIndex", "POST", "/databases/{db}/admin/indexes/enable?name=", ""},
	{"database.resetIndex", "RESET", "/databases/{db}/indexes?name=", ""},
}

// prelude returns one line of JavaScript that declares server, and also database if the request
// names one. The methods of a database object pass its name as their first argument.
func prelude(database string) string {
	var serverMethods, databaseMethods strings.Builder
	for _, f := range functions {
		if object, method, _ := strings.Cut(f.name, "."); object == "server" {
			fmt.Fprintf(&serverMethods, "%s: $host.bind(null, %q),", method, f.name)
		} else {
			fmt.Fprintf(&databaseMethods, "%s: $host.bind(null, %q, name),", method, f.name)
		}
	}
	text := fmt.Sprintf("const server = {%s database: name => ({name, %s})};", &serverMethods, &databaseMethods) +
		"Object.defineProperty(server, 'ServerStore', {get: () => $host('internals')});"
	if database != "" {
		text += fmt.Sprintf("const database = server.database(%s);", jsondoc.AppendString(nil, database))
	}
	return text
}

// host is the script.Host of one run.
type host struct {
	api           API
	responseBytes int
}

func (h *host) Call(ctx context.Context, name string, args []script.Value) (script.Value, error) {
	if name == "internals" {
		return script.Value{}, ErrInternals
	}
	i := slices.IndexFunc(functions, func(f function) bool { return f.name == name })
	if i < 0 {
		return script.Value{}, &script.UnavailableFunctionError{Name: name}
	}
	call, err := functions[i].bind(args)
	if err != nil {
		return script.Value{}, err
	}
	response, err := h.api(ctx, call)
	if fault.Of(err) == fault.Unavailable && ctx.Err() == nil {
		// A script cannot catch this kind of error, but must be able to skip a disabled database.
		return script.Value{}, fault.Errorf(fault.Conflict, "%s", err.Error())
	}
	if err != nil || len(response) == 0 {
		return script.Value{}, err
	}
	if h.responseBytes += len(response); h.responseBytes > responseBytesMax {
		return script.Value{}, fault.Errorf(fault.TooLarge, "the script has read more than %d MiB", responseBytesMax>>20)
	}
	doc, err := jsondoc.Parse(response)
	if err != nil {
		return script.Value{}, err
	}
	if value, ok := doc.Root().Field(functions[i].property); ok {
		doc, err = jsondoc.Parse(value.Raw())
	}
	return script.Value{Doc: doc}, err
}

// bind returns the request for a call of f with the given arguments.
func (f function) bind(args []script.Value) (Call, error) {
	call := Call{Method: f.method, Route: f.route}
	if strings.Contains(f.route, "{db}") {
		if call.Database, args = cutString(args); call.Database == "" {
			return Call{}, fault.Errorf(fault.Invalid, "server.database needs the name of a database")
		}
	}
	if strings.HasSuffix(f.route, "=") {
		var index string
		if index, args = cutString(args); index == "" {
			return Call{}, fault.Errorf(fault.Invalid, "%s needs the name of an index", f.name)
		}
		call.Route += url.QueryEscape(index)
	}
	if len(args) > 0 {
		return Call{}, fault.Errorf(fault.Invalid, "too many arguments for %s", f.name)
	}
	return call, nil
}

// cutString splits off the first argument. It returns "" if that argument is not a string.
func cutString(args []script.Value) (first string, rest []script.Value) {
	if len(args) == 0 || args[0].Doc == nil || args[0].Doc.Root().Kind() != jsondoc.String {
		return "", args
	}
	return args[0].Doc.Root().Str(), args[1:]
}
