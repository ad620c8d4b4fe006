package repldef

import (
	"cmp"

	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// Paths selects documents by ID, for each direction. A path is a case-insensitive document ID, or
// an ID prefix followed by *.
type Paths struct {
	HubToSink []string `json:"AllowedHubToSinkPaths"`
	SinkToHub []string `json:"AllowedSinkToHubPaths"`
}

// Directions returns the directions that have paths.
func (p Paths) Directions() (m Mode) {
	if len(p.HubToSink) > 0 {
		m |= HubToSink
	}
	if len(p.SinkToHub) > 0 {
		m |= SinkToHub
	}
	return m
}

// Check validates the paths of both directions with replication.ParsePaths. The error is of kind
// fault.Invalid.
func (p Paths) Check() error {
	return cmp.Or(checkPaths("AllowedHubToSinkPaths", p.HubToSink), checkPaths("AllowedSinkToHubPaths", p.SinkToHub))
}

func checkPaths(field string, list []string) error {
	if _, err := replication.ParsePaths(list); err != nil {
		return invalidf("%s: %v", field, err)
	}
	return nil
}
