package security

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

const (
	uploadedName  = "uploaded"
	uploadedLabel = "uploaded server certificate"
	markerFile    = "replaced.json"
)

// replacementState manages the server certificate that was uploaded for all nodes.
type replacementState struct {
	records table[upload]
	marker  *uploadMarker // nil until loaded; guarded by servingState.mu

	// renewAt and announceAt are the earliest times of the next runs of Renew.Exec and Change.Exec.
	// Each is only used by the goroutine that runs the program.
	renewAt, announceAt time.Time
}

type upload struct {
	Sealed []byte // encrypted PEM of the chain and key
	At     time.Time
}

// uploadMarker is a node's durable record of how it has handled the latest upload.
type uploadMarker struct {
	Upload    uint64 // etag of the upload
	Replaced  string // fingerprint of the configured certificate that the upload replaced on this node
	Announced string // fingerprint of the last certificate that Change.Exec accepted
}

// Replace installs a server certificate, in PEM or PFX format, on all nodes. This node serves it by
// the time Replace returns, and every other node within a second of applying the change.
func (s *Service) Replace(ctx context.Context, requestID string, data []byte, password string) error {
	const source = "the request"
	pair, err := parseServerPair(data, password, source)
	if err == nil {
		err = checkValidityPeriod(pair.Leaf, s.o.Now(), source)
	}
	if err != nil {
		// applications match this text
		return &RequestError{"Unable to load the provided certificate: " + err.Error()}
	}
	return s.upload(ctx, requestID, pair)
}

func (s *Service) upload(ctx context.Context, requestID string, pair *cert.Pair) error {
	text, err := pair.PEM()
	if err != nil {
		return err
	}
	defer clear(text)
	sealed, err := s.seal(uploadedLabel, text)
	if err != nil {
		return err
	}
	if err := s.change(ctx, requestID, s.serving.replacement.records.put(uploadedName, upload{sealed, s.o.Now()})); err != nil {
		return err
	}
	s.o.Logger.Info("server certificate replaced", "thumbprint", cert.Thumbprint(pair.Leaf), "names", pair.Leaf.DNSNames,
		"expires", pair.Leaf.NotAfter)
	return s.updateServingCerts(ctx)
}

// chooseServerCert returns the uploaded or the configured certificate, whichever this node received
// last, or nil if there is neither. The caller must hold s.serving.mu.
func (s *Service) chooseServerCert(st *state.State, configured *cert.Pair) (*cert.Pair, error) {
	record, ok := s.serving.replacement.records.rows(st)[uploadedName]
	// The configured certificate also wins if it was issued after the upload, as on a node that
	// joined or returned much later.
	if !ok || configured != nil && configured.Leaf.NotBefore.After(record.value.At) {
		return configured, nil
	}
	fingerprint := ""
	if configured != nil {
		fingerprint = cert.Fingerprint(configured.Leaf)
	}
	m, err := s.updateMarker(func(m *uploadMarker) {
		if m.Upload != record.etag {
			m.Upload, m.Replaced = record.etag, fingerprint
		}
	})
	if configured != nil && err == nil && m.Replaced != fingerprint {
		return configured, nil
	}
	text, err2 := s.unseal(uploadedLabel, record.value.Sealed)
	if err2 != nil {
		return nil, err2
	}
	defer clear(text)
	pair, err2 := cert.ParsePair(text, "", "the "+uploadedLabel)
	return pair, errors.Join(err, err2)
}

// updateMarker applies change to the upload marker, and returns the result once it is durable. The
// caller must hold s.serving.mu.
func (s *Service) updateMarker(change func(*uploadMarker)) (m uploadMarker, err error) {
	r := &s.serving.replacement
	if r.marker == nil {
		text, err := vfs.ReadFile(s.o.FS, s.File(markerFile))
		if err == nil {
			err = json.Unmarshal(text, &m)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return m, fmt.Errorf("read %s: %w", s.File(markerFile), err)
		}
		r.marker = new(m)
	}
	m = *r.marker
	if change(&m); m == *r.marker {
		return m, nil
	}
	if err := vfs.WriteFileDurable(s.o.FS, s.File(markerFile), state.MustMarshal(m)); err != nil {
		return m, err
	}
	*r.marker = m
	return m, nil
}

// renewIfDue runs Renew.Exec if this node is the leader. The result only replaces the current
// certificate if it expires later, so that an outdated vault cannot undo a replacement.
func (s *Service) renewIfDue(ctx context.Context) error {
	r, renewer, now := &s.serving.replacement, s.o.Config.Certificates.Renew, s.o.Now()
	if _, keyErr := s.cipher(); keyErr != nil || now.Before(r.renewAt) || s.o.Cluster.Leadership().Leader != s.o.Cluster.Tag() {
		return nil // a joining node has no cluster key, and nothing to renew
	}
	r.renewAt = now.Add(programInterval)
	data, err := runProgram(ctx, renewer, "RenewCertificate", certificateBytesMax)
	if err != nil || len(data) == 0 {
		return err
	}
	defer clear(data)
	pair, err := s.parseWithPassword(ctx, data, outputOf(renewer))
	if err != nil {
		return err
	}
	if list := s.currentCerts().list; len(list) > 0 && list[0].Source != FromACME && !pair.Leaf.NotAfter.After(list[0].Leaf.NotAfter) {
		return nil
	}
	if err := checkValidityPeriod(pair.Leaf, s.o.Now(), outputOf(renewer)); err != nil {
		return err
	}
	return s.upload(ctx, "", pair)
}

// announceReplacement passes an uploaded certificate to Change.Exec. Later calls retry until the
// program succeeds.
func (s *Service) announceReplacement(ctx context.Context) error {
	r, pair := &s.serving.replacement, s.currentCerts().uploaded
	if pair == nil || s.o.Now().Before(r.announceAt) {
		return nil
	}
	update := func(change func(*uploadMarker)) (uploadMarker, error) {
		s.serving.mu.Lock()
		defer s.serving.mu.Unlock()
		return s.updateMarker(change)
	}
	fingerprint := cert.Fingerprint(pair.Leaf)
	if m, err := update(func(*uploadMarker) {}); err != nil || m.Announced == fingerprint {
		return err
	}
	r.announceAt = s.o.Now().Add(retryInterval)
	pfx, err := pair.PFX(s.password())
	if err != nil {
		return err
	}
	if _, err := s.o.Config.Certificates.Change.Run(ctx, base64.StdEncoding.AppendEncode(nil, pfx), 0); err != nil {
		return errcode.ProgramFailed.Errorf("%v", err)
	}
	if _, err := update(func(m *uploadMarker) { m.Announced = fingerprint }); err != nil {
		return err
	}
	r.announceAt = time.Time{}
	s.o.Logger.Info("passed server certificate to Change.Exec", "thumbprint", cert.Thumbprint(pair.Leaf))
	return nil
}
