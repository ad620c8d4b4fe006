package monitorapi

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
)

//go:embed package_properties.txt
var packageProperties string

// A packageFilter removes from one file of a debug package whatever package_properties.txt does not allow.
type packageFilter struct {
	allowed map[string]bool // names with their suffixes
	policy  withhold.Policy
}

func filterPackageFile(name string, body []byte, policy withhold.Policy) ([]byte, error) {
	_, rest, isListed := strings.Cut(packageProperties, "\n"+name+":")
	if !isListed {
		return nil, fmt.Errorf("the file %s is not allowed in a debug package", name)
	}
	f := packageFilter{allowed: map[string]bool{}, policy: policy}
	for word := range strings.FieldsSeq(rest) {
		if strings.HasSuffix(word, ":") {
			break
		}
		f.allowed[word] = true
	}
	if f.allowed["*"] {
		return body, nil
	}
	var value any
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		return nil, err
	}
	f.apply(value)
	return json.Marshal(value)
}

// apply filters decoded JSON in place.
func (f packageFilter) apply(value any) {
	items, _ := value.([]any)
	for _, item := range items {
		f.apply(item)
	}
	object, _ := value.(map[string]any)
	for name, child := range object {
		switch {
		case f.allowed[name+"*"]:
		case f.allowed[name+"?"]:
			object[name] = f.policy.Value(child)
		case f.allowed[name+"{}"]:
			entries, _ := child.(map[string]any)
			for _, entry := range entries {
				f.apply(entry)
			}
		case f.allowed[name]:
			f.apply(child)
		default:
			delete(object, name)
		}
	}
}
