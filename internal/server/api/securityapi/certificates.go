package securityapi

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// certificateRequest is the body of all requests that change a certificate.
type certificateRequest struct {
	Name, Thumbprint, Password, NotAfter string
	SecurityClearance                    access.Clearance
	Permissions                          map[string]access.Level
	Certificate                          []byte
	TwoFactorAuthenticationKey           string
	Disabled                             bool
}

func (c *certificateRequest) grant() access.Grant {
	return access.Grant{Clearance: c.SecurityClearance, Databases: c.Permissions}
}

// certificateDefinition is the JSON form of a client certificate, as RavenDB's API defines it.
type certificateDefinition struct {
	Name, Thumbprint     string
	SecurityClearance    access.Clearance
	Permissions          map[string]access.Level
	NotBefore, NotAfter  string
	PublicKeyPinningHash []byte
	Certificate          []byte `json:",omitempty"`

	// In RavenDB, these properties link certificates that were registered from one file. Here they
	// are always empty, but the official Python client requires them.
	CollectionPrimaryKey    string
	CollectionSecondaryKeys []string
}

// certificates returns the certificate registry, acting on behalf of the caller of r. The cluster
// applies changes with the same requestID only once; an empty ID turns that off.
func (h *handler) certificates(r *web.Request, requestID string) (*security.Registry, error) {
	sec, err := h.requireSecurity("client certificates")
	if err != nil {
		return nil, err
	}
	return sec.Registry(r.Caller, requestID), nil
}

// requireSecurity returns the node's security service. On an unsecured server it returns an error
// that names the given feature.
func (h *handler) requireSecurity(feature string) (*security.Service, error) {
	if h.server.Security() == nil {
		return nil, &web.UnsupportedError{What: "the use of " + feature + " on an unsecured server", Hint: "start the server with --secure"}
	}
	return h.server.Security(), nil
}

func readCertificateRequest(r *web.Request) (request certificateRequest, err error) {
	var body jsondoc.Value
	err = r.ParseBody(web.ObjectBody, func(text []byte) (err error) {
		if body, err = web.ParseObject(text); err != nil {
			body, err = web.ParseObject(repairPermissions(text))
		}
		return err
	})
	if err != nil {
		return request, err
	}
	if err := json.Unmarshal(body.Raw(), &request); err != nil {
		return request, fault.Errorf(fault.Invalid, "the body does not describe a certificate: %v", err)
	}
	if request.TwoFactorAuthenticationKey != "" {
		return request, &web.UnsupportedError{What: "two-factor authentication", Hint: "leave out TwoFactorAuthenticationKey"}
	}
	if request.Disabled {
		return request, &web.UnsupportedError{What: "disabling a certificate", Hint: "delete it to end its access"}
	}
	return request, nil
}

// postCertificate creates and registers a client certificate, and returns its files in a ZIP
// archive.
func (h *handler) postCertificate(r *web.Request) error {
	// The request ID is not passed, because the cluster would then ignore the registration of a
	// retried request. A retry generates and returns a new key pair, which must be registered too.
	registry, err1 := h.certificates(r, "")
	request, err2 := readCertificateRequest(r)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	notAfter, err := timestamp.ParseDate(request.NotAfter)
	if err != nil && request.NotAfter != "" {
		return &web.InvalidError{What: "property NotAfter", Value: web.Truncate(request.NotAfter), Want: "a time such as 2030-01-31T00:00:00Z"}
	}
	pair, err := registry.Issue(request.Name, request.grant(), notAfter)
	if err != nil {
		return err
	}
	files, err := buildCertificateArchive(pair, request.Password)
	if err != nil {
		return err
	}
	r.Status, r.ContentType = http.StatusCreated, "application/zip"
	r.SetHeader("Cache-Control", "no-store")
	r.Raw(files)
	return registry.Put(r.HTTP.Context(), request.Name, pair.Leaf, request.grant())
}

// buildCertificateArchive returns a ZIP archive with the certificate and its key in the formats
// that RavenDB's client libraries expect. The password protects only the PFX file.
func buildCertificateArchive(pair *cert.Pair, password string) ([]byte, error) {
	pfx, err := pair.PFX(password)
	if err != nil {
		return nil, fault.Errorf(fault.Invalid, "cannot use this password for a PFX file: %v", err)
	}
	key, err1 := cert.KeyPEM(pair.Key)
	combined, err2 := pair.PEM()
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	files := map[string][]byte{"client.pfx": pfx, "client.crt": cert.PEM(pair.Leaf), "client.key": key, "client.pem": combined}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: pair.Leaf.NotBefore}
		header.SetMode(0o600)
		w, err := archive.CreateHeader(header)
		if err == nil {
			_, err = w.Write(files[name])
		}
		if err != nil {
			return nil, err
		}
	}
	err = errors.Join(err1, err2, archive.Close())
	return out.Bytes(), err
}

// putCertificate registers a client certificate that was issued elsewhere.
func (h *handler) putCertificate(r *web.Request) error {
	registry, err1 := h.certificates(r, r.RaftRequestID())
	request, err2 := readCertificateRequest(r)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	c, issuers, err := cert.ParseChain(request.Certificate, request.Password, "the property Certificate")
	if err != nil {
		return err
	}
	r.NoContent()
	return registry.Put(r.HTTP.Context(), request.Name, c, request.grant(), issuers...)
}

func (h *handler) editCertificate(r *web.Request) error {
	registry, err1 := h.certificates(r, r.RaftRequestID())
	request, err2 := readCertificateRequest(r)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	r.NoContent()
	return registry.Edit(r.HTTP.Context(), request.Thumbprint, request.Name, request.grant())
}

func (h *handler) deleteCertificate(r *web.Request) error {
	registry, err := h.certificates(r, r.RaftRequestID())
	if err != nil {
		return err
	}
	r.NoContent()
	return registry.Delete(r.HTTP.Context(), r.Params.Get("thumbprint"))
}

func (h *handler) getCertificates(r *web.Request) error {
	registry, err1 := h.certificates(r, "")
	start, err2 := r.IntParam("start", 0)
	size, err3 := r.IntParam("pageSize", int(web.MaxInt))
	metadataOnly, err4 := r.BoolParam("metadataOnly")
	if err := cmp.Or(err1, err2, err3, err4); err != nil {
		return err
	}
	thumbprint, name := r.Params.Get("thumbprint"), r.Params.Get("name")
	list := slices.DeleteFunc(registry.List(), func(c security.Client) bool {
		return thumbprint != "" && !strings.EqualFold(c.Thumbprint, thumbprint) || name != "" && c.Name != name
	})
	if thumbprint != "" && len(list) == 0 {
		r.Status = http.StatusNotFound
		return nil
	}
	list = list[min(start, len(list)):]
	results := make([]certificateDefinition, min(size, len(list)))
	for i := range results {
		c, err := x509.ParseCertificate(list[i].Certificate)
		if err != nil {
			return err
		}
		pin := sha256.Sum256(c.RawSubjectPublicKeyInfo)
		results[i] = certificateDefinition{
			Name: list[i].Name, Thumbprint: list[i].Thumbprint, SecurityClearance: list[i].Clearance,
			Permissions: databasePermissions(list[i].Grant),
			NotBefore:   string(timestamp.Append(nil, c.NotBefore)), NotAfter: string(timestamp.Append(nil, c.NotAfter)),
			PublicKeyPinningHash: pin[:], CollectionSecondaryKeys: []string{},
		}
		if !metadataOnly {
			results[i].Certificate = c.Raw
		}
	}
	return r.JSON(map[string]any{"Results": results})
}

// databasePermissions returns the access levels of g by database. The map is never nil, so it is
// encoded as an object.
func databasePermissions(g access.Grant) map[string]access.Level {
	if g.Databases == nil {
		return map[string]access.Level{}
	}
	return g.Databases
}

// getWhoAmI returns the caller's identity and permissions. Via is the kind of credential that the
// caller used, and Thumbprint is the ID of that credential, even if it is not a certificate. For
// operators, getWhoAmI also lists the URLs at which the node requires no credentials, unless the
// server is embedded in another program.
func (h *handler) getWhoAmI(r *web.Request) error {
	caller, unsecuredURLs := &r.Caller, []string{}
	if settings := h.server.Config(); caller.May(access.Operate, "") && settings.PlainHTTPIsUnauthenticated() && !settings.Embedded {
		for _, e := range settings.ServerURLs {
			if !e.IsTLS() {
				unsecuredURLs = append(unsecuredURLs, e.String())
			}
		}
	}
	response := map[string]any{
		"Name": caller.Name, "Thumbprint": caller.ID, "SecurityClearance": caller.Clearance, "Permissions": databasePermissions(caller.Grant),
		"Via": caller.Via, "UnsecuredUrls": unsecuredURLs,
		"Secured": h.server.Security() != nil,
	}
	if p := h.env.Playground; p != nil {
		response["Playground"] = p.Status()
	}
	return r.JSON(response)
}

// commaPermissions matches the property Permissions as the .NET client writes it, with commas in place
// of colons: "Permissions":{"Shop","ReadWrite","Logs","Read"}.
var (
	commaPair        = regexp.MustCompile(`("[^"]*"\s*),(\s*"\w*")`)
	commaPermissions = regexp.MustCompile(`[{,]\s*"Permissions"\s*:\s*\{((?:\s*` + commaPair.String() + `\s*,?)+)\}`)
)

// repairPermissions returns text with colons in the property that commaPermissions matches.
func repairPermissions(text []byte) []byte {
	match := commaPermissions.FindSubmatchIndex(text)
	if match == nil {
		return text
	}
	start, end := match[2], match[3]
	return slices.Concat(text[:start], commaPair.ReplaceAll(text[start:end], []byte("$1:$2")), text[end:])
}
