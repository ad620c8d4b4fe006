package taskapi

import (
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// sinkCertificateDaysMax limits the validity of a generated sink certificate to a hundred years.
const sinkCertificateDaysMax = 36_500

func readHubName(r *web.Request) (string, error) {
	name := r.Params.Get("name")
	if name == "" {
		return "", &web.InvalidError{What: "parameter name", Want: "the name of a hub"}
	}
	return name, nil
}

// putHubAccess grants a sink access to one hub: it registers the sink's certificate, together with
// the paths (document IDs or ID prefixes) that the sink may receive and send. Its errors never
// quote the body, which may contain a private key by mistake.
func (h *handler) putHubAccess(r *web.Request) error {
	hub, err1 := readHubName(r)
	text, err2 := r.ReadBody()
	defer clear(text)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	var request struct {
		Name        string
		Certificate []byte `json:"CertificateBase64"`
		repldef.Paths
	}
	if json.Unmarshal(text, &request) != nil || len(request.Certificate) == 0 {
		return &web.InvalidError{
			What: "the request body", Want: "an object with Name, a certificate in CertificateBase64, and lists of paths",
		}
	}
	c, err := cert.Parse(request.Certificate, "", "the property CertificateBase64")
	if err != nil {
		return err
	}
	if r.Audit != nil {
		r.Audit.Target += " Thumbprint=" + cert.Thumbprint(c) + " HubToSink=" +
			web.Truncate(fmt.Sprintf("%q", request.HubToSink)) + " SinkToHub=" +
			web.Truncate(fmt.Sprintf("%q", request.SinkToHub))
	}
	r.NoContent()
	grant := ongoing.HubGrant{Name: request.Name, Certificate: c, Paths: request.Paths}
	return h.ongoing.PutHubAccess(r.HTTP.Context(), r.RaftRequestID(), r.DBName, hub, grant)
}

func (h *handler) deleteHubAccess(r *web.Request) error {
	hub, err := readHubName(r)
	if err != nil {
		return err
	}
	r.NoContent()
	return h.ongoing.DeleteHubAccess(r.HTTP.Context(), r.RaftRequestID(), r.DBName, hub, r.Params.Get("thumbprint"))
}

// hubAccess is the JSON form of a sink certificate that is registered with a hub.
type hubAccess struct {
	Name, Thumbprint                     string
	Certificate                          []byte
	NotBefore, NotAfter, Subject, Issuer string
	repldef.Paths
}

func (h *handler) getHubAccesses(r *web.Request) error {
	hub, err1 := readHubName(r)
	start, err2 := r.IntParam("start", 0)
	size, err3 := r.IntParam("pageSize", int(web.MaxInt))
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	all, err := h.ongoing.HubAccesses(r.HTTP.Context(), r.DBName, hub)
	if err != nil {
		return err
	}
	page, results := all[min(start, len(all)):], []hubAccess{}
	for _, a := range page[:min(size, len(page))] {
		c, err := x509.ParseCertificate(a.Certificate)
		if err != nil {
			return err
		}
		results = append(results, hubAccess{
			Name: a.Name, Thumbprint: a.Thumbprint, Certificate: a.Certificate, Subject: c.Subject.String(), Issuer: c.Issuer.String(),
			NotBefore: string(timestamp.Append(nil, c.NotBefore)), NotAfter: string(timestamp.Append(nil, c.NotAfter)),
			HubToSink: append([]string{}, a.HubToSink...), SinkToHub: append([]string{}, a.SinkToHub...),
		})
	}
	return r.JSON(map[string]any{"Results": results, "TotalResults": len(all)})
}

// generateSinkCertificate creates a certificate, which has no permissions until it is registered.
// In the response, PublicKey is the certificate alone, to be registered with the hub, and
// Certificate is a PFX file that also contains the private key, for the sink. The server does not
// keep the private key.
func (h *handler) generateSinkCertificate(r *web.Request) error {
	days, err := r.IntParam("validDays", 0)
	if err != nil || days > sinkCertificateDaysMax {
		return &web.InvalidError{
			What: "parameter validDays", Value: r.Params.Get("validDays"),
			Want: "a number of days up to " + strconv.Itoa(sinkCertificateDaysMax),
		}
	}
	pair, err := h.ongoing.NewSinkCertificate(cmp.Or(r.Params.Get("name"), "Replication sink"), time.Duration(days)*24*time.Hour)
	if err != nil {
		return err
	}
	pfx, err := pair.PFX("")
	if err != nil {
		return err
	}
	r.SetHeader("Cache-Control", "no-store")
	return r.JSON(map[string]string{
		"PublicKey":   base64.StdEncoding.EncodeToString(pair.Leaf.Raw),
		"Certificate": base64.StdEncoding.EncodeToString(pfx), "Thumbprint": cert.Thumbprint(pair.Leaf),
	})
}
