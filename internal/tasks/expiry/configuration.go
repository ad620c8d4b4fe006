package expiry

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Configuration holds a database's settings for expiration, refresh or archival.
type Configuration struct {
	// Interval is the time between two passes. A pass is one call of Apply.
	Interval time.Duration
	ItemsMax int64 // documents processed per pass; 0 means no limit
}

// InvalidError reports an invalid configuration.
type InvalidError struct{ Reason string }

func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string {
	return "configuration of expiration, refresh or archival: " + e.Reason
}

// ParseConfiguration parses the configuration of the given schedule, in
// the JSON form that clients send. It returns nil if the configuration is absent or disabled, and
// an *InvalidError if it is invalid, even if it is also disabled.
func ParseConfiguration(schedule docstore.Schedule, text []byte) (*Configuration, error) {
	if len(text) == 0 {
		return nil, nil
	}
	var in *struct {
		Disabled              bool
		DeleteFrequencyInSec  *int64
		RefreshFrequencyInSec *int64
		ArchiveFrequencyInSec *int64
		MaxItemsToProcess     *int64
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, &InvalidError{Reason: jsonerror.Describe(err)}
	}
	if in == nil {
		return nil, nil
	}
	name, seconds := "DeleteFrequencyInSec", in.DeleteFrequencyInSec
	switch schedule {
	case docstore.Expiration:
	case docstore.Archival:
		name, seconds = "ArchiveFrequencyInSec", in.ArchiveFrequencyInSec
	case docstore.Refresh:
		name, seconds = "RefreshFrequencyInSec", in.RefreshFrequencyInSec
	}
	c := &Configuration{Interval: intervalDefault}
	if seconds != nil {
		if *seconds < 1 || *seconds > intervalSecondsMax {
			return nil, &InvalidError{Reason: fmt.Sprintf("%s is %d, but must be between 1 and %d", name, *seconds, intervalSecondsMax)}
		}
		c.Interval = time.Duration(*seconds) * time.Second
	}
	if in.MaxItemsToProcess != nil {
		if c.ItemsMax = *in.MaxItemsToProcess; c.ItemsMax < 1 {
			return nil, &InvalidError{Reason: fmt.Sprintf("MaxItemsToProcess is %d, but must be positive", c.ItemsMax)}
		}
	}
	if in.Disabled {
		return nil, nil
	}
	return c, nil
}
