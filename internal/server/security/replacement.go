package security

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

const (
	// uploadedName is the name of the only record in the table of uploads.
	uploadedName = "uploaded"
	// uploadedLabel is the label with which the uploaded certificate is sealed.
	uploadedLabel = "uploaded server certificate"
	// markerFile holds the uploadMarker, in the node's certificate directory.
	markerFile = "replaced.json"
)

// replacementState manages the server certificate that was uploaded for all nodes. Two settings
// below Security.Certificate name optional programs for it: Renew.Exec prints a new certificate to
// upload, and Change.Exec receives each uploaded certificate, for example to store it.
type replacementState struct {
	records table[upload]
	marker  *uploadMarker // nil until loaded; guarded by servingState.mu

	// renewExecAt and changeExecAt are the earliest times of the next runs of Renew.Exec and
	// Change.Exec. Each is only used by the goroutine that runs the program.
	renewExecAt, changeExecAt time.Time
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

// ReplaceServerCertificate installs a server certificate, in PEM or PFX format, on all nodes. This
// node serves it by the time the call returns, and every other node within a second of applying the
// change.
func (s *Service) ReplaceServerCertificate(ctx context.Context, requestID string, data []byte, password string) error {
	const source = "the request"
	pair, err := parseServerPair(data, password, source)
	if err == nil {
		err = checkValidityPeriod(pair.Leaf, s.opts.Now(), source)
	}
	if err != nil {
		// applications match this text
		return fault.Errorf(fault.Invalid, "Unable to load the provided certificate: %v", err)
	}
	return s.storeUpload(ctx, requestID, pair)
}

func (s *Service) storeUpload(ctx context.Context, requestID string, pair *cert.Pair) error {
	text, err := pair.PEM()
	if err != nil {
		return err
	}
	defer clear(text)
	sealed, err := s.seal(uploadedLabel, text)
	if err != nil {
		return err
	}
	if err := s.applyChanges(ctx, requestID, s.serving.replacement.records.put(uploadedName, upload{sealed, s.opts.Now()})); err != nil {
		return err
	}
	s.opts.Logger.Info("server certificate replaced", "thumbprint", cert.Thumbprint(pair.Leaf), "names", pair.Leaf.DNSNames,
		"expires", pair.Leaf.NotAfter)
	return s.updateServingCerts(ctx)
}

// chooseServerCert returns the uploaded or the configured certificate, whichever this node received
// last, or nil if there is neither. To determine the order, it records in the upload marker which
// certificate was configured when it first saw the upload; any other configured certificate must
// have arrived later. The caller must hold s.serving.mu.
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
	marker, err := s.updateMarker(func(marker *uploadMarker) {
		if marker.Upload != record.etag {
			marker.Upload, marker.Replaced = record.etag, fingerprint
		}
	})
	if configured != nil && err == nil && marker.Replaced != fingerprint {
		return configured, nil
	}
	text, uploadErr := s.unseal(uploadedLabel, record.value.Sealed)
	if uploadErr != nil {
		return nil, uploadErr
	}
	defer clear(text)
	pair, uploadErr := cert.ParsePair(text, "", "the "+uploadedLabel)
	return pair, errors.Join(err, uploadErr)
}

// updateMarker applies change to the upload marker, and returns the result once it is durable. The
// caller must hold s.serving.mu.
func (s *Service) updateMarker(change func(*uploadMarker)) (marker uploadMarker, err error) {
	replacement := &s.serving.replacement
	if replacement.marker == nil {
		text, err := vfs.ReadFile(s.opts.FS, s.FilePath(markerFile))
		if err == nil {
			err = json.Unmarshal(text, &marker)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return marker, fmt.Errorf("read %s: %w", s.FilePath(markerFile), err)
		}
		replacement.marker = new(marker)
	}
	marker = *replacement.marker
	if change(&marker); marker == *replacement.marker {
		return marker, nil
	}
	if err := vfs.WriteFileDurable(s.opts.FS, s.FilePath(markerFile), state.MustMarshal(marker)); err != nil {
		return marker, err
	}
	*replacement.marker = marker
	return marker, nil
}

// renewIfDue runs Renew.Exec once per execInterval if this node is the leader, and uploads the
// certificate that the program prints. Unless the current certificate is from ACME, the printed one
// only replaces it if it expires later, so that outdated output cannot undo a replacement.
func (s *Service) renewIfDue(ctx context.Context) error {
	replacement, renewProgram, now := &s.serving.replacement, s.opts.Config.Certificates.RenewProgram, s.opts.Now()
	if _, keyErr := s.newAEAD(); keyErr != nil || now.Before(replacement.renewExecAt) || s.opts.Cluster.Leadership().Leader != s.opts.Cluster.Tag() {
		// Only the leader renews. A joining node leads a cluster of its own, but has no cluster
		// key, and nothing to renew.
		return nil
	}
	replacement.renewExecAt = now.Add(execInterval)
	data, err := runProgram(ctx, renewProgram, "RenewCertificate", certificateBytesMax)
	if err != nil || len(data) == 0 {
		return err
	}
	defer clear(data)
	pair, err := s.parseWithPassword(ctx, data, describeOutput(renewProgram))
	if err != nil {
		return err
	}
	if list := s.currentCerts().list; len(list) > 0 && list[0].Source != FromACME && !pair.Leaf.NotAfter.After(list[0].Leaf.NotAfter) {
		return nil
	}
	if err := checkValidityPeriod(pair.Leaf, s.opts.Now(), describeOutput(renewProgram)); err != nil {
		return err
	}
	return s.storeUpload(ctx, "", pair)
}

// runChangeExec passes an uploaded certificate to Change.Exec. Later calls retry until the
// program succeeds.
func (s *Service) runChangeExec(ctx context.Context) error {
	replacement, pair := &s.serving.replacement, s.currentCerts().uploaded
	if pair == nil || s.opts.Now().Before(replacement.changeExecAt) {
		return nil
	}
	update := func(change func(*uploadMarker)) (uploadMarker, error) {
		s.serving.mu.Lock()
		defer s.serving.mu.Unlock()
		return s.updateMarker(change)
	}
	fingerprint := cert.Fingerprint(pair.Leaf)
	if marker, err := update(func(*uploadMarker) {}); err != nil || marker.Announced == fingerprint {
		return err
	}
	replacement.changeExecAt = s.opts.Now().Add(retryInterval)
	pfx, err := pair.PFX(s.password())
	if err != nil {
		return err
	}
	if _, err := s.opts.Config.Certificates.ChangeProgram.Run(ctx, base64.StdEncoding.AppendEncode(nil, pfx), 0); err != nil {
		return errcode.ProgramFailed.Errorf("%v", err)
	}
	if _, err := update(func(marker *uploadMarker) { marker.Announced = fingerprint }); err != nil {
		return err
	}
	replacement.changeExecAt = time.Time{}
	s.opts.Logger.Info("passed server certificate to Change.Exec", "thumbprint", cert.Thumbprint(pair.Leaf))
	return nil
}
