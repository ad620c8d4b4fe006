package repldef

import (
	"github.com/rookerydb/rookery/internal/base/fault"
)

// Rights describes in which directions a connecting sink may replicate with a hub, and which
// documents.
type Rights struct {
	Mode  Mode
	Paths // if a direction in Mode has no paths, all documents are allowed
}

// CertificateRights returns the rights of a certificate that is registered with the given paths. A
// certificate that has any paths is limited to them, even if the hub no longer requires filtering.
// A certificate without paths has no rights if the hub requires filtering, and all rights
// otherwise.
func (h Hub) CertificateRights(registered Paths) Rights {
	if m := registered.Directions(); m != 0 || h.WithFiltering {
		return Rights{Mode: m, Paths: registered}
	}
	return Rights{Mode: HubToSink | SinkToHub}
}

// Grant returns the directions that the sink has requested and that both the hub's mode and the
// sink's rights r allow. It returns an error of kind fault.Forbidden if there are none.
func (h Hub) Grant(r Rights, requested Mode) (Mode, error) {
	if granted := h.Mode & r.Mode & requested; granted != 0 {
		return granted, nil
	}
	if h.Mode&requested == 0 {
		return 0, fault.Errorf(fault.Forbidden,
			"the sink has the mode %s, and the hub %s: change one of them",
			requested, h.Mode)
	}
	return 0, fault.Errorf(fault.Forbidden,
		"the sink has the mode %s, and its access allows %s: give it paths or permissions for that direction",
		requested, r.Mode)
}
