package timeseries

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// CheckFrequencyDefault is the default interval at which policies are applied.
const CheckFrequencyDefault = 30 * time.Minute

// RawPolicyName is the name of the policy that sets the retention of raw entries.
const RawPolicyName = "rawpolicy"

// Configuration is the time series section of a database record. Its JSON form is the one that
// clients use.
type Configuration struct {
	Collections          map[string]*CollectionConfiguration
	PolicyCheckFrequency Interval // 0 means CheckFrequencyDefault
	// names of a series' values in order, by collection and then by series
	NamedValues map[string]map[string][]string
}

// CollectionConfiguration holds the policies for the series of one collection.
type CollectionConfiguration struct {
	Disabled  bool      // disables both rollups and retention
	Policies  []Policy  // sorted by aggregation time, shortest first, after Normalize
	RawPolicy RawPolicy // the zero value keeps raw entries forever; Normalize replaces it with defaultRawPolicy
}

// Policy defines one level of rollups. Time is divided into frames of length AggregationTime, and
// the entries of each frame are summarized in one rollup entry, which is kept for RetentionTime.
type Policy struct {
	Name            string
	RetentionTime   TimeValue
	AggregationTime TimeValue
}

// RawPolicy defines how long raw entries are kept. Raw entries are the original data points of a
// series, as opposed to the rollup entries that summarize them.
type RawPolicy struct {
	Name            string
	RetentionTime   TimeValue
	AggregationTime TimeValue // always zero; present because clients expect it in every policy
}

// defaultRawPolicy returns the policy that keeps raw entries forever.
func defaultRawPolicy() RawPolicy {
	return RawPolicy{Name: RawPolicyName, RetentionTime: Unlimited()}
}

// ParseConfiguration parses and normalizes a configuration. Empty text and null yield an empty
// configuration. The error is an *InvalidError or a *LimitError.
func ParseConfiguration(text []byte) (*Configuration, error) {
	c := &Configuration{}
	if len(text) == 0 {
		text = []byte("null")
	}
	if err := json.Unmarshal(text, c); err != nil {
		return nil, invalidf("invalid time series configuration: %v", err)
	}
	return c, c.Normalize()
}

// IsIdle reports whether the policies require no work for any series.
func (c *Configuration) IsIdle() bool {
	for _, collection := range c.Collections {
		if !collection.Disabled && (len(collection.Policies) > 0 || collection.RawPolicy.RetentionTime.Unit != UnitNone) {
			return false
		}
	}
	return true
}

// CheckFrequency returns the interval at which policies are applied.
func (c *Configuration) CheckFrequency() time.Duration {
	if c.PolicyCheckFrequency == 0 {
		return CheckFrequencyDefault
	}
	return time.Duration(c.PolicyCheckFrequency)
}

// Collection returns the configuration for a collection, whose name is case-insensitive, or nil if
// there is none.
func (c *Configuration) Collection(name string) *CollectionConfiguration {
	if found := c.Collections[name]; found != nil {
		return found
	}
	for key, found := range c.Collections {
		if strings.EqualFold(key, name) {
			return found
		}
	}
	return nil
}

// Normalize fills in defaults, sorts the policies by aggregation time, and validates the
// configuration. The error is an *InvalidError or a *LimitError, after which c may be partly
// sorted.
func (c *Configuration) Normalize() error {
	if c.Collections == nil { // clients expect maps, not null
		c.Collections = map[string]*CollectionConfiguration{}
	}
	if c.NamedValues == nil {
		c.NamedValues = map[string]map[string][]string{}
	}
	for name, collection := range c.Collections {
		if collection == nil {
			return invalidf("the time series configuration of collection %q is empty", name)
		}
		if err := collection.normalize(); err != nil {
			return fmt.Errorf("collection %q: %w", name, err)
		}
	}
	return c.checkValueNames()
}

// SetPolicy adds a policy, or replaces the one with the same name, and normalizes c.
func (c *CollectionConfiguration) SetPolicy(p Policy) error {
	if i := c.policyIndex(p.Name); i >= 0 {
		c.Policies[i] = p
	} else {
		c.Policies = append(c.Policies, p)
	}
	return c.normalize()
}

// SetRawPolicy sets the retention of raw entries, and normalizes c.
func (c *CollectionConfiguration) SetRawPolicy(p RawPolicy) error {
	c.RawPolicy = p
	return c.normalize()
}

// RemovePolicy removes the named policy, normalizes c, and reports whether the policy existed.
// RawPolicyName resets the raw policy.
func (c *CollectionConfiguration) RemovePolicy(name string) (bool, error) {
	if strings.EqualFold(name, RawPolicyName) {
		existed := c.RawPolicy != RawPolicy{} && c.RawPolicy != defaultRawPolicy()
		c.RawPolicy = defaultRawPolicy()
		return existed, c.normalize()
	}
	i := c.policyIndex(name)
	if i < 0 {
		return false, nil
	}
	c.Policies = slices.Delete(c.Policies, i, i+1)
	return true, c.normalize()
}

func (c *CollectionConfiguration) policyIndex(name string) int {
	return slices.IndexFunc(c.Policies, func(p Policy) bool { return strings.EqualFold(p.Name, name) })
}
