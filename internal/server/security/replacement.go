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
	"github.com/rookerydb/rookery/internal/server/mistake"
)

const (
	uploadedName  = "uploaded"
	uploadedLabel = "uploaded server certificate"
	marksFile     = "replaced.json"
)

// replacement is the server certificate that was uploaded for all nodes.
type replacement struct {
	records table[upload]
	marks   *marks // nil until they are read; guarded by serving.mu

	renewAt, announceAt time.Time // each belongs to the goroutine that runs its program
}

type upload struct {
	Sealed []byte // chain and key as PEM
	At     time.Time
}

// marks are what a node remembers of the last upload.
type marks struct {
	Upload    uint64 // its etag
	Replaced  string // the fingerprint of the configured certificate that it has replaced here
	Announced string // that of the last one that Change.Exec has accepted
}

// Replace gives all nodes a server certificate, which is PEM or PFX. This node shows it when Replace returns, the others within a second of hearing of it.
func (s *Service) Replace(ctx context.Context, requestID string, data []byte, password string) error {
	const source = "the request"
	pair, err := parseServerPair(data, password, source)
	if err == nil {
		err = checkCurrent(pair.Leaf, s.o.Now(), source)
	}
	if err != nil {
		return &RequestError{"Unable to load the provided certificate: " + err.Error()} // applications look for these words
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
	s.o.Logger.Info("server certificate replaced", "thumbprint", cert.Thumbprint(pair.Leaf), "names", pair.Leaf.DNSNames, "expires", pair.Leaf.NotAfter)
	return s.updateShown(ctx)
}

// chooseOwn returns the uploaded or the configured certificate, whichever this node has got last; nil if there is neither. The caller holds serving.mu.
func (s *Service) chooseOwn(now *state.State, configured *cert.Pair) (*cert.Pair, error) {
	record, ok := s.serving.replacement.records.in(now)[uploadedName]
	if !ok || configured != nil && configured.Leaf.NotBefore.After(record.value.At) { // for a node that has joined or returned long after
		return configured, nil
	}
	fingerprint := ""
	if configured != nil {
		fingerprint = cert.Fingerprint(configured.Leaf)
	}
	m, err := s.changeMarks(func(m *marks) {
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

// changeMarks returns the marks when the change is durable. The caller holds serving.mu.
func (s *Service) changeMarks(change func(*marks)) (m marks, err error) {
	r := &s.serving.replacement
	if r.marks == nil {
		text, err := vfs.ReadFile(s.o.FS, s.File(marksFile))
		if err == nil {
			err = json.Unmarshal(text, &m)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return m, fmt.Errorf("read %s: %w", s.File(marksFile), err)
		}
		r.marks = new(m)
	}
	m = *r.marks
	if change(&m); m == *r.marks {
		return m, nil
	}
	if err := vfs.WriteFileDurable(s.o.FS, s.File(marksFile), state.MustMarshal(m)); err != nil {
		return m, err
	}
	*r.marks = m
	return m, nil
}

// renewIfDue runs Renew.Exec on the leader. Its certificate replaces the present one if it lasts longer, so that a vault that lags behind cannot undo a replacement.
func (s *Service) renewIfDue(ctx context.Context) error {
	r, renewer, now := &s.serving.replacement, s.o.Config.Certificates.Renew, s.o.Now()
	if _, noKey := s.cipher(); noKey != nil || now.Before(r.renewAt) || s.o.Cluster.Leadership().Leader != s.o.Cluster.Tag() {
		return nil // a node that is joining has nothing to renew
	}
	r.renewAt = now.Add(programsEvery)
	data, err := ask(ctx, renewer, "RenewCertificate", certificateBytesMax)
	if err != nil || len(data) == 0 {
		return err
	}
	defer clear(data)
	pair, err := s.openWithPassword(ctx, data, outputOf(renewer))
	if err != nil {
		return err
	}
	if list := s.shown().list; len(list) > 0 && list[0].Source != FromACME && !pair.Leaf.NotAfter.After(list[0].Leaf.NotAfter) {
		return nil
	}
	if err := checkCurrent(pair.Leaf, s.o.Now(), outputOf(renewer)); err != nil {
		return err
	}
	return s.upload(ctx, "", pair)
}

// announceReplacement gives an uploaded certificate to Change.Exec, until that succeeds.
func (s *Service) announceReplacement(ctx context.Context) error {
	r, pair := &s.serving.replacement, s.shown().uploaded
	if pair == nil || s.o.Now().Before(r.announceAt) {
		return nil
	}
	mark := func(change func(*marks)) (marks, error) {
		s.serving.mu.Lock()
		defer s.serving.mu.Unlock()
		return s.changeMarks(change)
	}
	fingerprint := cert.Fingerprint(pair.Leaf)
	if m, err := mark(func(*marks) {}); err != nil || m.Announced == fingerprint {
		return err
	}
	r.announceAt = s.o.Now().Add(retryEvery)
	pfx, err := pair.PFX(s.password())
	if err != nil {
		return err
	}
	if _, err := s.o.Config.Certificates.Change.Run(ctx, base64.StdEncoding.AppendEncode(nil, pfx), 0); err != nil {
		return mistake.ProgramFailed.Errorf("%v", err)
	}
	if _, err := mark(func(m *marks) { m.Announced = fingerprint }); err != nil {
		return err
	}
	r.announceAt = time.Time{}
	s.o.Logger.Info("server certificate passed to its program", "thumbprint", cert.Thumbprint(pair.Leaf))
	return nil
}
