package repldef_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

func TestGrant_IntersectsModes(t *testing.T) {
	const down, up, both = repldef.HubToSink, repldef.SinkToHub, repldef.HubToSink | repldef.SinkToHub
	f := func(hub repldef.Hub, registered repldef.Paths, wanted, want repldef.Mode) {
		t.Helper()
		if got, err := hub.Grant(hub.RightsOf(registered), wanted); got != want || (err != nil) != (want == 0) {
			t.Errorf("%+v with %+v grants %s (%v), want %s", hub, registered, got, err, want)
		}
	}
	none, reads := repldef.Paths{}, repldef.Paths{HubToSink: []string{"a/*"}}
	f(repldef.Hub{Mode: both}, none, both, both)
	f(repldef.Hub{Mode: both}, none, up, up)
	f(repldef.Hub{Mode: down}, none, both, down)
	f(repldef.Hub{Mode: down}, none, up, 0)
	f(repldef.Hub{Mode: both, WithFiltering: true}, reads, both, down)
	// turning filtering off does not widen a certificate's rights
	f(repldef.Hub{Mode: both}, reads, both, down)
	// turning it on locks out certificates without paths
	f(repldef.Hub{Mode: both, WithFiltering: true}, none, both, 0)
}

func FuzzParse(f *testing.F) {
	f.Add(`{"HubName":"h","Mode":"HubToSink, SinkToHub","DelayReplicationFor":"1.00:00:00","AllowedHubToSinkPaths":["a/*"]}`)
	f.Add(`{"Mode":3,"DelayReplicationFor":{}}`)
	f.Fuzz(func(t *testing.T, text string) {
		_, err1 := repldef.ParseExternal([]byte(text))
		_, err2 := repldef.ParseHub([]byte(text))
		_, err3 := repldef.ParseSink([]byte(text))
		for _, err := range []error{err1, err2, err3} {
			if err != nil && fault.Of(err) != fault.Invalid {
				t.Errorf("got error %v, want one of kind fault.Invalid", err)
			}
		}
	})
}
