package dbdef

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// PolicyFields maps the name of each policy to its property in the database record. When the
// definitions of a database are kept as files (see package deploy), a policy's file has this name
// followed by ".json".
var PolicyFields = map[string]string{
	"revisions": "Revisions", "conflict-revisions": "RevisionsForConflicts",
	"conflict-resolution": "ConflictSolverConfig", "expiration": "Expiration", "refresh": "Refresh",
	"time-series": "TimeSeries", "compression": "DocumentsCompression",
	"schema-validation": state.SchemaValidationProperty, "data-archival": state.DataArchivalProperty,
}

// ConsistencyFile is the name of the file with the consistency settings, which shares its folder with
// the policies.
const ConsistencyFile = "consistency"

// CheckPolicy validates the JSON text of a policy, and returns the text to store. That is text
// itself, except for the time series policy, which is encoded again in normalized form. name is a
// key of PolicyFields.
func CheckPolicy(env *web.Env, name string, text []byte) (_ []byte, err error) {
	switch PolicyFields[name] {
	case "Revisions":
		err = docpolicy.CheckRevisionConfig(text)
	case "RevisionsForConflicts":
		err = docpolicy.CheckConflictRevisions(text)
	case "Expiration":
		_, err = expiry.ParseConfiguration(docstore.Expiration, text)
	case state.DataArchivalProperty:
		_, err = expiry.ParseConfiguration(docstore.Archival, text)
	case state.SchemaValidationProperty:
		account := env.Server.Memory().Open(memory.Holder{Name: "compile schemas"})
		defer account.Close()
		err = validation.CheckConfiguration(memory.NewContext(context.Background(), account), text)
	case "Refresh":
		_, err = expiry.ParseConfiguration(docstore.Refresh, text)
	case "DocumentsCompression":
		_, err = docpolicy.ParseCompression(text)
	case "ConflictSolverConfig":
		c, err := resolution.Parse(text)
		if err == nil && c != nil {
			err = c.Check(env.Server.Scripts())
		}
		return text, err
	case "TimeSeries":
		c, err := timeseries.ParseConfiguration(text)
		if err != nil {
			return nil, err
		}
		return json.Marshal(c)
	default:
		names := append(slices.Sorted(maps.Keys(PolicyFields)), ConsistencyFile)
		err = fmt.Errorf("there is no such setting: the files are %s.json", strings.Join(names, ".json, "))
	}
	return text, err
}
