package api

import (
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/tasks/replication/definition"
)

// sinkCertificateDaysMax is a hundred years.
const sinkCertificateDaysMax = 36_500

func (r *request) hubName() (string, error) {
	name := r.params.get("name")
	if name == "" {
		return "", &invalidError{what: "parameter name", want: "the name of a hub"}
	}
	return name, nil
}

// putHubAccess registers a certificate for one hub. Errors do not quote the body, which may have a key by mistake.
func (h *handler) putHubAccess(r *request) error {
	hub, err1 := r.hubName()
	text, err2 := r.readBody()
	defer clear(text)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	var in struct {
		Name        string
		Certificate []byte `json:"CertificateBase64"`
		definition.Paths
	}
	if json.Unmarshal(text, &in) != nil || len(in.Certificate) == 0 {
		return &invalidError{what: "the request body", want: "an object with Name, a certificate in CertificateBase64, and lists of paths"}
	}
	c, err := cert.Parse(in.Certificate, "", "the property CertificateBase64")
	if err != nil {
		return err
	}
	if r.audit != nil {
		r.audit.Target += " Thumbprint=" + cert.Thumbprint(c) + " HubToSink=" + clip(fmt.Sprintf("%q", in.HubToSink)) + " SinkToHub=" + clip(fmt.Sprintf("%q", in.SinkToHub))
	}
	r.noContent()
	return h.server.PutHubAccess(r.http.Context(), r.raftRequestID(), r.dbName, hub, in.Name, c, in.Paths)
}

func (h *handler) deleteHubAccess(r *request) error {
	hub, err := r.hubName()
	if err != nil {
		return err
	}
	r.noContent()
	return h.server.DeleteHubAccess(r.http.Context(), r.raftRequestID(), r.dbName, hub, r.params.get("thumbprint"))
}

type hubAccess struct {
	Name, Thumbprint                     string
	Certificate                          []byte
	NotBefore, NotAfter, Subject, Issuer string
	definition.Paths
}

func (h *handler) getHubAccesses(r *request) error {
	hub, err1 := r.hubName()
	start, err2 := r.intParam("start", 0)
	size, err3 := r.intParam("pageSize", int(maxInt))
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	all, err := h.server.HubAccesses(r.http.Context(), r.dbName, hub)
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
			NotBefore: string(instant.Append(nil, c.NotBefore)), NotAfter: string(instant.Append(nil, c.NotAfter)),
			Paths: definition.Paths{HubToSink: append([]string{}, a.HubToSink...), SinkToHub: append([]string{}, a.SinkToHub...)},
		})
	}
	return r.json(map[string]any{"Results": results, "TotalResults": len(all)})
}

// generateSinkCertificate creates a certificate that may do nothing until it is registered. The server does not keep its key.
func (h *handler) generateSinkCertificate(r *request) error {
	days, err := r.intParam("validDays", 0)
	if err != nil || days > sinkCertificateDaysMax {
		return &invalidError{what: "parameter validDays", value: r.params.get("validDays"), want: "a number of days up to " + itoa(sinkCertificateDaysMax)}
	}
	pair, err := h.server.NewSinkCertificate(cmp.Or(r.params.get("name"), "Replication sink"), time.Duration(days)*24*time.Hour)
	if err != nil {
		return err
	}
	pfx, err := pair.PFX("")
	if err != nil {
		return err
	}
	r.set("Cache-Control", "no-store")
	return r.json(map[string]string{
		"PublicKey": base64.StdEncoding.EncodeToString(pair.Leaf.Raw), "Certificate": base64.StdEncoding.EncodeToString(pfx), "Thumbprint": cert.Thumbprint(pair.Leaf),
	})
}
