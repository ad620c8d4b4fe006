package repldef_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// Each case gives a hub, the paths with which the sink's certificate is registered, the directions
// that the sink requests, and the directions that it must be granted. 0 means that Grant fails.
func TestGrant_IntersectsModes(t *testing.T) {
	const toSink, toHub, both = repldef.HubToSink, repldef.SinkToHub, repldef.HubToSink | repldef.SinkToHub
	check := func(hub repldef.Hub, registered repldef.Paths, requested, want repldef.Mode) {
		t.Helper()
		if got, err := hub.Grant(hub.CertificateRights(registered), requested); got != want || (err != nil) != (want == 0) {
			t.Errorf("%+v with %+v grants %s (%v), want %s", hub, registered, got, err, want)
		}
	}
	noPaths, hubToSinkOnly := repldef.Paths{}, repldef.Paths{HubToSink: []string{"a/*"}}
	check(repldef.Hub{Mode: both}, noPaths, both, both)
	check(repldef.Hub{Mode: both}, noPaths, toHub, toHub)
	check(repldef.Hub{Mode: toSink}, noPaths, both, toSink)
	check(repldef.Hub{Mode: toSink}, noPaths, toHub, 0)
	check(repldef.Hub{Mode: both, WithFiltering: true}, hubToSinkOnly, both, toSink)
	// turning filtering off does not widen a certificate's rights
	check(repldef.Hub{Mode: both}, hubToSinkOnly, both, toSink)
	// turning filtering on locks out certificates without paths
	check(repldef.Hub{Mode: both, WithFiltering: true}, noPaths, both, 0)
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
