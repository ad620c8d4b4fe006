package clusterapi

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/console"
)

// ConsolePath is the path of the admin console. It is the only route that a node still serves after
// a script has simulated its failure (see consoleRejectRequests).
const ConsolePath = "/admin/console"

// postConsole runs an administrator's script, or emulates the script of a test driver.
func (h *handler) postConsole(r *web.Request) error {
	isServerScript, err := r.BoolParam("serverScript")
	if err != nil {
		return err
	}
	database := r.Params.Get("database")
	if !isServerScript && database == "" {
		return &web.InvalidError{What: "parameter serverScript", Want: "true, or the parameter database"}
	}
	script, err := readConsoleScript(r)
	if err != nil {
		return err
	}
	if isServerScript && isDriverScript(script) {
		return h.emulateDriverScript(r, script)
	}
	if database != "" {
		if _, err := h.server.Record(r.HTTP.Context(), database); err != nil {
			return err
		}
	}
	result, err := h.console.Run(r.HTTP.Context(), console.Request{
		Script:   script,
		Database: database,
		Now:      h.now,
		API: func(ctx context.Context, c console.Call) ([]byte, error) {
			return h.env.Dispatcher.Call(ctx, r, c.Method, c.Route, c.Database)
		},
	})
	if failed, ok := errors.AsType[*console.RunError](err); ok && errors.Is(err, console.ErrInternals) {
		failed.Cause = &web.UnsupportedError{What: "this use of server.ServerStore", Hint: driverScriptHint}
	}
	if err != nil {
		return err
	}
	return r.JSON(struct {
		Result json.RawMessage
		Output []string `json:",omitempty"`
	}{result.Returned, result.Output})
}

// readConsoleScript returns the script in the request body, and adds its hash to the audit entry.
// The text stays out of the audit log, because it may contain confidential values.
func readConsoleScript(r *web.Request) (string, error) {
	body, err := r.ReadObject()
	if err != nil {
		return "", err
	}
	script, err := web.StringField(body, "Script")
	if err != nil {
		return "", err
	}
	if strings.Trim(script, "; \t\r\n") == "" {
		return "", &web.InvalidError{What: "property Script of the body", Want: "a script"}
	}
	if r.Audit != nil {
		r.Audit.Target = strings.TrimSpace(fmt.Sprintf("sha256=%x %s", sha256.Sum256([]byte(script)), r.Audit.Target))
	}
	return script, nil
}
