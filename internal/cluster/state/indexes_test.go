package state_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

func TestPutIndexes_RequiresVersionOnlyForNewFeatures(t *testing.T) {
	f := func(properties string, want int) {
		t.Helper()
		if got := state.RequiredVersion(state.PutIndexes{Static: []byte(`{"I":{` + properties + "}}")}); got != want {
			t.Errorf("RequiredVersion(%s) = %d, want %d", properties, got, want)
		}
	}
	f(`"Maps":["from d in docs.P select new { V =\nCreateVector(d.V) }"]`, state.VectorVersion)
	f(`"Maps":["map('P', d => ({V:createVector(d.V)}))"]`, state.VectorVersion)
	f(`"Maps":["map('P', d => ({V:\tloadVector ('T', 'task')}))"]`, state.VectorVersion)
	f(`"ArchivedDataProcessingBehavior":"ArchivedOnly"`, state.VectorVersion)

	f(`"ArchivedDataProcessingBehavior":"ExcludeArchived"`, state.FirstVersion)
	f(`"Maps":["map('P', d => ({V: geometry.createVector(d.V), W: recreateVector(d.W)}))"]`, state.FirstVersion)
	const call = `"Maps":["map('P', d => ({V: createVector(d.V)}))"],`
	f(call+`"AdditionalSources":{"a":"function createVector(v)\n{ return v }"}`, state.FirstVersion)
	f(call+`"AdditionalSources":{"a":"const createVector = v => v"}`, state.FirstVersion)
	f(call+`"Name":"I"},"Other":{"AdditionalSources":{"a":"const createVector = v => v"}`, state.VectorVersion)
}
