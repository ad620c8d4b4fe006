package repldef

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Rights describes what a caller may do at a hub.
type Rights struct {
	Mode  Mode
	Paths // if a direction in Mode has no paths, all documents are allowed
}

// CertificateRights returns the rights of a certificate that is registered with the given paths. A
// certificate that has any paths is limited to them, even if the hub no longer requires filtering.
func (h Hub) CertificateRights(registered Paths) Rights {
	if m := registered.Directions(); m != 0 || h.WithFiltering {
		return Rights{Mode: m, Paths: registered}
	}
	return Rights{Mode: HubToSink | SinkToHub}
}

// Grant returns the directions that the hub, the caller's rights and the sink all allow. It returns
// a *ModeError if there are none.
func (h Hub) Grant(r Rights, requested Mode) (Mode, error) {
	if granted := h.Mode & r.Mode & requested; granted != 0 {
		return granted, nil
	}
	return 0, &ModeError{Hub: h.Mode, Rights: r.Mode, Wanted: requested}
}

// ModeError reports that none of the directions that a sink requests is allowed.
type ModeError struct{ Hub, Rights, Wanted Mode }

func (e *ModeError) Kind() fault.Kind { return fault.Forbidden }

func (e *ModeError) Error() string {
	if e.Hub&e.Wanted == 0 {
		return fmt.Sprintf("the sink has the mode %s, and the hub %s: change one of them", e.Wanted, e.Hub)
	}
	return fmt.Sprintf("the sink has the mode %s, and its access allows %s: give it paths or rights for that direction", e.Wanted, e.Rights)
}
