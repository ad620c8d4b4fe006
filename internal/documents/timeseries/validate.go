package timeseries

import (
	"fmt"
	"slices"
	"strings"
)

// normalize does the work of Configuration.Normalize for one collection: it fills in defaults,
// sorts the policies, and validates each policy and the chain that they form.
func (c *CollectionConfiguration) normalize() error {
	if c.Policies == nil {
		c.Policies = []Policy{} // clients expect a list, not null
	}
	if len(c.Policies) > PoliciesMax {
		return &LimitError{What: "time series policies for a collection", Got: len(c.Policies), Max: PoliciesMax}
	}
	if err := c.normalizeRawPolicy(); err != nil {
		return err
	}
	for i, p := range c.Policies {
		if err := p.check(); err != nil {
			return err
		}
		if c.policyIndex(p.Name) != i {
			return invalidf("there are two policies with the name '%s'", p.Name)
		}
	}
	if err := sortPolicies(c.Policies); err != nil {
		return err
	}
	return c.checkChain()
}

// normalizeRawPolicy fills in the defaults of the raw policy, and validates it.
func (c *CollectionConfiguration) normalizeRawPolicy() error {
	c.RawPolicy.AggregationTime = TimeValue{}
	if (c.RawPolicy == RawPolicy{}) {
		c.RawPolicy = defaultRawPolicy()
	}
	if c.RawPolicy.Name == "" {
		c.RawPolicy.Name = RawPolicyName
	}
	if !strings.EqualFold(c.RawPolicy.Name, RawPolicyName) {
		return invalidf("the raw policy is named '%s' but must be named '%s'", c.RawPolicy.Name, RawPolicyName)
	}
	return checkRetention(RawPolicyName, c.RawPolicy.RetentionTime)
}

// check validates a policy independently of the others.
func (p Policy) check() error {
	if err := CheckName(p.Name); err != nil {
		return fmt.Errorf("a policy name must be valid as part of a time series name: %w", err)
	}
	if len(p.Name) > PolicyNameBytesMax {
		return &LimitError{What: "bytes in a time series policy name", Got: len(p.Name), Max: PolicyNameBytesMax}
	}
	if strings.EqualFold(p.Name, RawPolicyName) {
		return invalidf("the name '%s' is reserved for the raw policy", p.Name)
	}
	if p.AggregationTime.Unit == UnitNone || p.AggregationTime.Value <= 0 {
		return invalidf("the aggregation time of the policy '%s' must be greater than zero", p.Name)
	}
	return checkRetention(p.Name, p.RetentionTime)
}

func checkRetention(policy string, v TimeValue) error {
	if v.Unit != UnitNone && v.Value <= 0 {
		return invalidf("the retention time of the policy '%s' must be greater than zero", policy)
	}
	return nil
}

// sortPolicies sorts by aggregation time, shortest first. It returns an error if two of the times
// cannot be compared.
func sortPolicies(policies []Policy) error {
	var firstErr error
	slices.SortStableFunc(policies, func(a, b Policy) int {
		c, err := a.AggregationTime.compare(b.AggregationTime)
		if err != nil && firstErr == nil {
			firstErr = err
		}
		return c
	})
	return firstErr
}

// checkChain checks each policy against the next one, which rolls up its results. The results must
// be retained long enough, and their frames must divide the next policy's frames.
func (c *CollectionConfiguration) checkChain() error {
	name, retention := RawPolicyName, c.RawPolicy.RetentionTime
	for i, p := range c.Policies {
		if i > 0 {
			if err := checkDivides(c.Policies[i-1], p); err != nil {
				return err
			}
		}
		covers, err := retention.coversFrame(p.AggregationTime)
		if err != nil {
			return err
		}
		if !covers {
			return invalidf("The policy '%s' has a retention time of '%s' but should be aggregated by policy '%s' with the aggregation time frame of %s",
				name, retention, p.Name, p.AggregationTime)
		}
		name, retention = p.Name, p.RetentionTime
	}
	return nil
}

// checkDivides returns an error unless each frame of the longer policy consists of whole frames of
// the shorter one.
func checkDivides(short, long Policy) error {
	a, b := short.AggregationTime, long.AggregationTime
	switch {
	case a == b:
		return invalidf("the policies '%s' and '%s' have the same aggregation time, %s", short.Name, long.Name, a)
	case a.Unit == b.Unit && b.Value%a.Value == 0:
		return nil
	case a.Unit == UnitSecond && b.Unit == UnitMonth && secondsPerDay%a.Value == 0:
		return nil // a month consists of whole days
	case a.Unit != b.Unit:
		return b.incomparableError(a)
	}
	return invalidf("The aggregation time of the policy '%s' (%s) must be divided by the aggregation time of '%s' (%s) without a remainder",
		long.Name, b, short.Name, a)
}

// checkValueNames validates NamedValues: no series may have more than ValuesMax value names, or an
// empty value name.
func (c *Configuration) checkValueNames() error {
	for collection, series := range c.NamedValues {
		for name, values := range series {
			if len(values) > ValuesMax {
				return &LimitError{What: "value names for time series " + name, Got: len(values), Max: ValuesMax}
			}
			if slices.Contains(values, "") {
				return invalidf("a value of time series %q in collection %q has an empty name", name, collection)
			}
		}
	}
	return nil
}

// SetValueNames sets the names of a series' values. It refuses to replace existing names unless
// update is set.
func (c *Configuration) SetValueNames(collection, series string, values []string, update bool) error {
	if c.NamedValues == nil {
		c.NamedValues = map[string]map[string][]string{}
	}
	names := c.NamedValues[collection]
	for key, found := range c.NamedValues {
		if strings.EqualFold(key, collection) {
			names = found
		}
	}
	if names == nil {
		names = map[string][]string{}
		c.NamedValues[collection] = names
	}
	key := series
	for existing := range names {
		if strings.EqualFold(existing, series) {
			key = existing
		}
	}
	if _, existing := names[key]; existing && !update {
		return invalidf("the values of time series %q in collection %q already have names", series, collection)
	}
	names[key] = slices.Clone(values)
	return c.checkValueNames()
}
