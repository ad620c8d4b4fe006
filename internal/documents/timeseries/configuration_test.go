package timeseries_test

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

func seconds(n int32) timeseries.TimeValue {
	return timeseries.TimeValue{Value: n, Unit: timeseries.UnitSecond}
}
func days(n int32) timeseries.TimeValue { return seconds(n * 86400) }
func months(n int32) timeseries.TimeValue {
	return timeseries.TimeValue{Value: n, Unit: timeseries.UnitMonth}
}

// policy returns a policy with the given retention time and aggregation time.
func policy(name string, retention, aggregation timeseries.TimeValue) timeseries.Policy {
	return timeseries.Policy{Name: name, RetentionTime: retention, AggregationTime: aggregation}
}

// newConfiguration returns a configuration for the collection Users, with the given retention for
// raw entries. If that is zero, the raw policy is left unset.
func newConfiguration(raw timeseries.TimeValue, policies ...timeseries.Policy) *timeseries.Configuration {
	c := &timeseries.CollectionConfiguration{Policies: policies}
	if raw != (timeseries.TimeValue{}) {
		c.RawPolicy = timeseries.RawPolicy{Name: "rawpolicy", RetentionTime: raw}
	}
	return &timeseries.Configuration{Collections: map[string]*timeseries.CollectionConfiguration{"Users": c}}
}

// The input differs from the expected output in one place: the raw policy's AggregationTime is
// null, which must be accepted, and encoded as the zero TimeValue.
func TestConfiguration_RoundTripsClientJSON(t *testing.T) {
	const text = `{"Collections":{"Users":{"Disabled":false,` +
		`"Policies":[{"Name":"ByHour","RetentionTime":{"Value":2592000,"Unit":"Second"},"AggregationTime":{"Value":3600,"Unit":"Second"}},` +
		`{"Name":"ByMonth","RetentionTime":{"Value":2147483647,"Unit":"None"},"AggregationTime":{"Value":1,"Unit":"Month"}}],` +
		`"RawPolicy":{"Name":"rawpolicy","RetentionTime":{"Value":43200,"Unit":"Second"},"AggregationTime":{"Value":0,"Unit":"None"}}}},` +
		`"PolicyCheckFrequency":"00:00:01","NamedValues":{"Users":{"HR":["bpm"]}}}`
	var c timeseries.Configuration
	must(t, json.Unmarshal([]byte(strings.Replace(text, `{"Value":0,"Unit":"None"}`, "null", 1)), &c))
	must(t, c.Normalize()) // a retention of 30 days is enough for monthly rollups
	got, err := json.Marshal(&c)
	must(t, err)
	if string(got) != text {
		t.Errorf("got\n%s\nwant\n%s", got, text)
	}
	if c.CheckFrequency() != time.Second || (&timeseries.Configuration{}).CheckFrequency() != 30*time.Minute {
		t.Error("CheckFrequency() is wrong, want 1s as configured and 30m by default")
	}
	if c.Collection("users") == nil || c.Collection("Users") == nil || c.Collection("x") != nil {
		t.Error("Collection() is wrong, want a case-insensitive lookup that returns nil for an unknown name")
	}
}

func TestConfiguration_SortsPoliciesAndAddsDefaultRawPolicy(t *testing.T) {
	c := newConfiguration(timeseries.TimeValue{},
		policy("ByYear", timeseries.Unlimited(), months(12)), policy("ByDay", months(24), days(1)),
		policy("ByMonth", timeseries.Unlimited(), months(1)), policy("ByHour", days(60), seconds(3600)))
	must(t, c.Normalize())
	var names []string
	for _, p := range c.Collections["Users"].Policies {
		names = append(names, p.Name)
	}
	if diff := cmp.Diff([]string{"ByHour", "ByDay", "ByMonth", "ByYear"}, names); diff != "" {
		t.Error(diff)
	}
	if raw := c.Collections["Users"].RawPolicy; raw.Name != "rawpolicy" || raw.RetentionTime != timeseries.Unlimited() {
		t.Errorf("RawPolicy = %+v, want the name rawpolicy and unlimited retention", raw)
	}
}

func TestConfiguration_RejectsInvalidPolicies(t *testing.T) {
	const monthError = "month might have different number of days"
	checkNormalize := func(c *timeseries.Configuration, want string) {
		t.Helper()
		err := c.Normalize()
		if want == "" {
			must(t, err)
			return
		}
		if err == nil || !strings.Contains(err.Error(), want) || fault.Of(err) != fault.Invalid && fault.Of(err) != fault.TooLarge {
			t.Errorf("Normalize() = %v\nwant an error of kind Invalid or TooLarge that contains: %s", err, want)
		}
	}
	noRawPolicy, unlimited := timeseries.TimeValue{}, timeseries.Unlimited()
	checkNormalize(newConfiguration(months(1), policy("By30Days", unlimited, days(30))), monthError)
	checkNormalize(newConfiguration(months(12), policy("By365Days", unlimited, days(365))), monthError)
	checkNormalize(newConfiguration(noRawPolicy, policy("By30Days", unlimited, days(30)), policy("By1Month", unlimited, months(1))), monthError)
	checkNormalize(newConfiguration(noRawPolicy, policy("By7Days", unlimited, days(7)), policy("By1Month", unlimited, months(1))), monthError)
	checkNormalize(newConfiguration(months(1), policy("By27DaysFor1Year", months(12), days(27)), policy("By364DaysFor5Years", months(60), days(364))),
		"The aggregation time of the policy 'By364DaysFor5Years' (364 days) must be divided by the aggregation time of 'By27DaysFor1Year' (27 days) without a remainder")
	checkNormalize(newConfiguration(noRawPolicy, policy("ByDay", days(27), days(1)), policy("ByMonth", unlimited, months(1))),
		"The policy 'ByDay' has a retention time of '27 days' but should be aggregated by policy 'ByMonth' with the aggregation time frame of 1 month")
	checkNormalize(newConfiguration(noRawPolicy, policy("By30MinutesFor1Minute", seconds(60), seconds(1800)), policy("ByHour", unlimited, seconds(3600))),
		"The policy 'By30MinutesFor1Minute' has a retention time of '60 seconds' but should be aggregated by policy 'ByHour' with the aggregation time frame of 60 minutes")
	checkNormalize(newConfiguration(seconds(10), policy("By15SecondsFor1Minute", seconds(60), seconds(15))),
		"The policy 'rawpolicy' has a retention time of '10 seconds' but should be aggregated by policy 'By15SecondsFor1Minute' with the aggregation time frame of 15 seconds")
	checkNormalize(newConfiguration(noRawPolicy, policy("A", unlimited, seconds(5)), policy("a", unlimited, seconds(10))), "two policies with the name 'a'")
	checkNormalize(newConfiguration(noRawPolicy, policy("A", unlimited, seconds(5)), policy("B", unlimited, seconds(5))), "the same aggregation time, 5 seconds")
	checkNormalize(newConfiguration(noRawPolicy, policy("", unlimited, seconds(5))), "empty")
	checkNormalize(newConfiguration(noRawPolicy, policy("a@b", unlimited, seconds(5))), "@")
	checkNormalize(newConfiguration(noRawPolicy, policy("RawPolicy", unlimited, seconds(5))), "is reserved for the raw policy")
	checkNormalize(newConfiguration(noRawPolicy, policy("A", unlimited, seconds(0))), "aggregation time of the policy 'A' must be greater than zero")
	checkNormalize(newConfiguration(noRawPolicy, policy("A", unlimited, unlimited)), "aggregation time of the policy 'A' must be greater than zero")
	checkNormalize(newConfiguration(noRawPolicy, policy("A", seconds(-1), seconds(5))), "retention time of the policy 'A' must be greater than zero")
	checkNormalize(&timeseries.Configuration{Collections: map[string]*timeseries.CollectionConfiguration{"X": nil}}, "is empty")
	checkNormalize(&timeseries.Configuration{Collections: map[string]*timeseries.CollectionConfiguration{"X": {RawPolicy: timeseries.RawPolicy{Name: "x"}}}},
		"must be named 'rawpolicy'")
	checkNormalize(newConfiguration(noRawPolicy, make([]timeseries.Policy, timeseries.PoliciesMax+1)...), "at most 64")
	// Valid configurations, for which the expected error text is empty.
	checkNormalize(newConfiguration(months(1), policy("By27Days", unlimited, days(27))), "")
	checkNormalize(newConfiguration(seconds(4), policy("A", seconds(4), seconds(1)), policy("B", seconds(8), seconds(2)), policy("C", unlimited, seconds(4))), "")
	checkNormalize(newConfiguration(noRawPolicy, policy("ByDay", days(32), days(1)), policy("ByMonth", unlimited, months(1))), "")
}

func TestConfiguration_SetsAndRemovesPolicies(t *testing.T) {
	c := &timeseries.CollectionConfiguration{}
	must(t, c.SetPolicy(policy("ByHour", days(1), seconds(3600))))
	must(t, c.SetPolicy(policy("ByMinute", seconds(3600), seconds(60))))
	must(t, c.SetPolicy(policy("BYHOUR", days(2), seconds(3600))))
	if len(c.Policies) != 2 || c.Policies[1].RetentionTime != days(2) {
		t.Errorf("Policies = %+v, want two, with ByHour retained for 2 days", c.Policies)
	}
	if err := c.SetRawPolicy(timeseries.RawPolicy{RetentionTime: seconds(59)}); err == nil || !strings.Contains(err.Error(), "'rawpolicy'") {
		t.Errorf("SetRawPolicy() with a retention under a minute = %v, want an error about the raw policy", err)
	}
	must(t, c.SetRawPolicy(timeseries.RawPolicy{RetentionTime: seconds(60)}))
	if _, err := c.RemovePolicy("byminute"); err == nil {
		t.Error("RemovePolicy(byminute) succeeded, want an error because raw entries would expire before ByHour rolls them up")
	}
	c = &timeseries.CollectionConfiguration{Policies: []timeseries.Policy{policy("A", timeseries.Unlimited(), seconds(5))}}
	must(t, c.SetRawPolicy(timeseries.RawPolicy{RetentionTime: seconds(60)}))
	for _, want := range []bool{true, false} {
		for _, name := range []string{"rawPolicy", "a"} {
			if existed, err := c.RemovePolicy(name); existed != want || err != nil {
				t.Errorf("RemovePolicy(%s) = %v, %v, want true the first time and false the second", name, existed, err)
			}
		}
	}
}

func TestConfiguration_WritesListsNotNull(t *testing.T) {
	c := &timeseries.CollectionConfiguration{}
	must(t, c.SetRawPolicy(timeseries.RawPolicy{}))
	got, err := json.Marshal(c)
	must(t, err)
	const want = `{"Disabled":false,"Policies":[],"RawPolicy":{"Name":"rawpolicy","RetentionTime":{"Value":2147483647,"Unit":"None"},"AggregationTime":{"Value":0,"Unit":"None"}}}`
	if string(got) != want {
		t.Errorf("Marshal() = %s, want an empty list of policies and the default raw policy", got)
	}
}

func TestConfiguration_ReplacesValueNamesOnlyWithUpdate(t *testing.T) {
	var c timeseries.Configuration
	must(t, c.SetValueNames("Users", "HR", []string{"bpm"}, false))
	if err := c.SetValueNames("users", "hr", []string{"x"}, false); err == nil {
		t.Error("NameValues() replaced existing names without update, want an error")
	}
	must(t, c.SetValueNames("users", "hr", []string{"x", "y"}, true))
	if diff := cmp.Diff(map[string]map[string][]string{"Users": {"HR": {"x", "y"}}}, c.NamedValues); diff != "" {
		t.Error(diff)
	}
	if c.SetValueNames("A", "b", make([]string, 33), false) == nil || c.SetValueNames("A", "c", []string{""}, false) == nil {
		t.Error("NameValues() accepted 33 names or an empty name, want an error for each")
	}
}

func TestTimeValue_StringSpellsOutUnits(t *testing.T) {
	wantString := func(v timeseries.TimeValue, want string) {
		t.Helper()
		if got := v.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	wantString(seconds(1), "1 second")
	wantString(seconds(60), "60 seconds")
	wantString(seconds(61), "1 minute 1 second")
	wantString(seconds(120), "2 minutes")
	wantString(seconds(3600), "60 minutes")
	wantString(days(1), "24 hours")
	wantString(days(364), "364 days")
	wantString(seconds(2*86400+2*3600+60), "2 days 2 hours 60 seconds")
	wantString(months(1), "1 month")
	wantString(months(12), "1 year")
	wantString(months(26), "2 years 2 months")
	wantString(timeseries.Unlimited(), "unlimited")
}

func TestTimeValue_Before(t *testing.T) {
	wantBefore := func(v timeseries.TimeValue, from, want string) {
		t.Helper()
		if got := v.Before(parseInstant(t, from)); got != parseInstant(t, want) {
			t.Errorf("%s before %s = %s, want the time in the last argument of wantBefore", v, from, got)
		}
	}
	wantBefore(seconds(90), "2024-01-01T00:01:00", "2023-12-31T23:59:30")
	wantBefore(months(1), "2024-03-31T10:20:30.5", "2024-02-29T10:20:30.5")
	wantBefore(months(13), "2024-03-15T00:00:00", "2023-02-15T00:00:00")
	wantBefore(seconds(math.MaxInt32), "0001-01-02T00:00:00", "0001-01-01T00:00:00")
	wantBefore(months(math.MaxInt32), "2024-01-01T00:00:00", "0001-01-01T00:00:00")
	wantBefore(timeseries.Unlimited(), "2024-01-01T00:00:00", "0001-01-01T00:00:00")
}

// The input is TimeSpan.MaxValue of .NET, which does not fit into a time.Duration. It is reduced to
// timespan.Max.
func TestInterval_Saturates(t *testing.T) {
	var i timeseries.Interval
	must(t, json.Unmarshal([]byte(`"10675199.02:48:05.4775807"`), &i))
	if got, want := i.String(), "36500.00:00:00"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestInterval_RoundTripsJSONAndUnitParsesNames(t *testing.T) {
	wantRoundTrip := func(text string, want time.Duration) {
		t.Helper()
		var i timeseries.Interval
		must(t, json.Unmarshal([]byte(text), &i))
		encoded, err := json.Marshal(i)
		must(t, err)
		if time.Duration(i) != want || string(encoded) != text {
			t.Errorf("%s is decoded as %v and encoded as %s, want the duration passed to wantRoundTrip, and the same text", text, time.Duration(i), encoded)
		}
	}
	wantRoundTrip(`null`, 0)
	wantRoundTrip(`"00:30:00"`, 30*time.Minute)
	wantRoundTrip(`"10.02:03:04.5000000"`, 242*time.Hour+3*time.Minute+4500*time.Millisecond)
	for _, bad := range []string{`5`, `"x"`, `"24:00:00"`, `"00:60:00"`, `"1.-5:00:00"`, `"-00:00:01"`} {
		var i timeseries.Interval
		if json.Unmarshal([]byte(bad), &i) == nil {
			t.Errorf("Unmarshal(%s) succeeded, want an error", bad)
		}
	}
	var u timeseries.Unit
	if u.UnmarshalText([]byte("Week")) == nil || u.UnmarshalText([]byte("month")) != nil || u != timeseries.UnitMonth {
		t.Error("Unit.UnmarshalText must reject Week and accept month")
	}
}

func TestFrame_FollowsTheCalendar(t *testing.T) {
	wantFrame := func(frame timeseries.Frame, moment, start, next string) {
		t.Helper()
		got := frame.Start(parseInstant(t, moment))
		if got != parseInstant(t, start) || frame.Next(got) != parseInstant(t, next) {
			t.Errorf("%+v: %s is in the frame from %s to %s, want the two bounds passed to wantFrame", frame, moment, got, frame.Next(got))
		}
	}
	wantFrame(seconds(3600).Frame(), "2024-05-06T07:08:09.123", "2024-05-06T07:00:00", "2024-05-06T08:00:00")
	wantFrame(days(1).Frame(), "1960-02-29T23:59:59.999", "1960-02-29T00:00:00", "1960-03-01T00:00:00")
	// Monday to Monday
	wantFrame(days(7).Frame(), "2024-05-05T12:00:00", "2024-04-29T00:00:00", "2024-05-06T00:00:00")
	wantFrame(months(1).Frame(), "2024-02-29T12:00:00", "2024-02-01T00:00:00", "2024-03-01T00:00:00")
	wantFrame(months(3).Frame(), "2024-12-31T12:00:00", "2024-10-01T00:00:00", "2025-01-01T00:00:00")
	wantFrame(months(12).Frame(), "0001-01-01T00:00:00", "0001-01-01T00:00:00", "0002-01-01T00:00:00")
}

func TestName_ValidatesAndClassifiesNames(t *testing.T) {
	for name, want := range map[string]fault.Kind{
		"": fault.Invalid, "  ": fault.Invalid, "a@b": fault.Invalid, "a\x00": fault.Invalid, "\xff": fault.Invalid, "inc:": fault.Invalid,
		strings.Repeat("n", 513): fault.TooLarge,
	} {
		if err := timeseries.CheckName(name); err == nil || fault.Of(err) != want {
			t.Errorf("CheckName(%.20q) = %v, want kind TooLarge for a name that is too long, and otherwise Invalid", name, err)
		}
	}
	for _, name := range []string{"HR", "B P", "Gas m³", "INC:Likes", strings.Repeat("n", 512)} {
		must(t, timeseries.CheckName(name))
	}
	for name, want := range map[string]timeseries.Kind{
		"INC:a": timeseries.Incremental, "inc:a": timeseries.Incremental, "INC": timeseries.Plain, "a": timeseries.Plain, "INC:a@ByHour": timeseries.Plain,
	} {
		if got := timeseries.KindOf(name); got != want {
			t.Errorf("KindOf(%s) = %d, want the other kind", name, got)
		}
	}
	if timeseries.FoldName("Hr") != timeseries.FoldName("hR") {
		t.Error("FoldName(Hr) differs from FoldName(hR), want them equal")
	}
	rollup := timeseries.RollupName("HR", "ByHour")
	name, policyName, ok := timeseries.SplitRollup(rollup)
	if rollup != "HR@ByHour" || name != "HR" || policyName != "ByHour" || !ok {
		t.Error(rollup, name, policyName, ok)
	}
	if _, _, ok := timeseries.SplitRollup("HR"); ok || !timeseries.IsRollup(rollup) {
		t.Error("SplitRollup accepts a raw name, or IsRollup rejects a rollup name")
	}
}
