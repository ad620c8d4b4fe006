package definition

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Rights are what a caller may do at a hub.
type Rights struct {
	Mode  Mode
	Paths // none in a direction of Mode: all documents
}

// RightsOf returns those of a registered certificate. One with any paths gets only what they list, also if its hub does not ask for filters any more.
func (h Hub) RightsOf(registered Paths) Rights {
	if m := registered.Directions(); m != 0 || h.WithFiltering {
		return Rights{Mode: m, Paths: registered}
	}
	return Rights{Mode: HubToSink | SinkToHub}
}

// Grant returns the directions that the hub, the caller's rights and the sink all allow. If there is none, the error is a *ModeError.
func (h Hub) Grant(r Rights, wanted Mode) (Mode, error) {
	if granted := h.Mode & r.Mode & wanted; granted != 0 {
		return granted, nil
	}
	return 0, &ModeError{Hub: h.Mode, Rights: r.Mode, Wanted: wanted}
}

// ModeError reports a sink that may do nothing of what it asks for.
type ModeError struct{ Hub, Rights, Wanted Mode }

// Kind implements the fault package's contract.
func (e *ModeError) Kind() fault.Kind { return fault.Forbidden }

func (e *ModeError) Error() string {
	if e.Hub&e.Wanted == 0 {
		return fmt.Sprintf("the sink has the mode %s, and the hub %s: change one of them", e.Wanted, e.Hub)
	}
	return fmt.Sprintf("the sink has the mode %s, and its access allows %s: give it paths or rights for that direction", e.Wanted, e.Rights)
}
