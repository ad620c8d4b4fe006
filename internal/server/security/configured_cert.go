package security

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/subprocess"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// passwordBytesMax limits the output of the program in the setting
// Security.Certificate.Password.Exec.
const passwordBytesMax = 4096

// configuredCert holds the server certificate from the file in the setting
// Security.Certificate.Path, or from the program in Security.Certificate.Load.Exec. Comments
// shorten the names of such settings, as in Password.Exec.
type configuredCert struct {
	pair     atomic.Pointer[cert.Pair] // nil if neither setting is used
	password atomic.Pointer[string]    // the last output of Password.Exec

	// loadMu is held during a load, so that an older certificate cannot overwrite a newer one. It
	// also guards the fields below.
	loadMu   ctxsync.Mutex
	lastHash [sha256.Size]byte // hash of the content when it was last read
	retryAt  time.Time         // when to retry the same content; zero unless the last load failed
}

// ReloadServerCertificate reloads the configured server certificate immediately. On error, the
// previous certificate stays in use.
func (s *Service) ReloadServerCertificate(ctx context.Context) error {
	if err := s.reload(ctx, true); err != nil {
		return err
	}
	return s.updateServingCerts(ctx)
}

// reloadIfChanged reloads the configured certificate if its content has changed. The next
// updateServingCerts puts it into use.
func (s *Service) reloadIfChanged(ctx context.Context) error { return s.reload(ctx, false) }

// reload loads the configured certificate. Unless force is set, it skips unchanged content, but
// retries a failed load after retryInterval. It compares content rather than modification times,
// which also works when a symlink is swapped, as with Kubernetes secrets.
func (s *Service) reload(ctx context.Context, force bool) error {
	configured, settings := &s.serving.configured, &s.opts.Config.Certificates
	if !settings.Configured() {
		return nil
	}
	if err := configured.loadMu.LockContext(ctx); err != nil {
		return err
	}
	defer configured.loadMu.Unlock()
	data, source, worldReadable, err := s.fetchConfiguredCert(ctx)
	if err != nil {
		return err
	}
	defer clear(data)
	sum, now := sha256.Sum256(data), s.opts.Now()
	if !force && sum == configured.lastHash && (configured.retryAt.IsZero() || now.Before(configured.retryAt)) {
		return nil
	}
	configured.lastHash, configured.retryAt = sum, now.Add(retryInterval)
	pair, err := s.parseWithPassword(ctx, data, source)
	if err != nil {
		return err
	}
	old := configured.pair.Load()
	if err := checkValidityPeriod(pair.Leaf, now, source); err != nil && old != nil {
		return err
	} else if err != nil {
		// The certificate is expired or not yet valid, but this is the first load, so start anyway:
		// the node's own certificate works, and an uploaded certificate may have replaced the
		// configured one.
		s.opts.Logger.Warn("server certificate not in use", "err", err)
	}
	configured.pair.Store(pair)
	if configured.retryAt = (time.Time{}); old != nil && old.Leaf.Equal(pair.Leaf) {
		return nil
	}
	// This is only a warning, because container platforms and the test drivers of RavenDB's clients
	// provide such files.
	if worldReadable {
		s.opts.Logger.Warn("server certificate file is readable by other users",
			"err", errcode.FilePermissions.Errorf("other users can read %s", source))
	}
	s.opts.Logger.Info("server certificate loaded", "from", source, "thumbprint", cert.Thumbprint(pair.Leaf),
		"expires", pair.Leaf.NotAfter, "admin", allowsClientAuth(pair.Leaf))
	return nil
}

// fetchConfiguredCert reads the configured certificate from its file or program. source describes
// the origin for messages, and worldReadable reports whether other users can read the file.
func (s *Service) fetchConfiguredCert(ctx context.Context) (data []byte, source string, worldReadable bool, err error) {
	settings := &s.opts.Config.Certificates
	if settings.Path == "" {
		data, err = runProgram(ctx, settings.LoadProgram, "LoadCertificate", certificateBytesMax)
		return data, describeOutput(settings.LoadProgram), false, err
	}
	data, worldReadable, err = s.readCertificateFile("Security.Certificate.Path", settings.Path)
	if err != nil || settings.KeyPath == "" {
		return data, settings.Path, worldReadable, err
	}
	// If only one of the files has been replaced so far, the pair fails to parse, and the previous
	// certificate stays in use. Only the key's permissions matter.
	key, worldReadable, err := s.readCertificateFile("Security.Certificate.KeyPath", settings.KeyPath)
	defer clear(key)
	return bytes.Join([][]byte{data, key}, []byte("\n")), settings.Path + " with " + settings.KeyPath, worldReadable, err
}

// readCertificateFile reads the file that the named setting refers to.
func (s *Service) readCertificateFile(setting, file string) (data []byte, worldReadable bool, err error) {
	info, err := s.opts.HostFS.Stat(file)
	if err == nil && info.SizeBytes > certificateBytesMax {
		return nil, false, errcode.BadFile.Errorf("%s is larger than %d bytes", file, certificateBytesMax)
	}
	if err == nil {
		data, err = vfs.ReadFile(s.opts.HostFS, file)
	}
	if err != nil {
		err = errcode.NoCertificateFile.Errorf("cannot read %s (%v)", setting, err)
	}
	return data, info.Shared, err
}

// parseWithPassword parses a server certificate. It runs Password.Exec only if the last password
// does not work, because the program may prompt a user.
func (s *Service) parseWithPassword(ctx context.Context, data []byte, source string) (*cert.Pair, error) {
	pair, err := parseServerPair(data, s.password(), source)
	passwordProgram := s.opts.Config.Certificates.PasswordProgram
	if e, ok := errors.AsType[*errcode.Error](err); !ok || e.Descriptor != errcode.BadPassword || passwordProgram.Path == "" {
		return pair, err
	}
	out, err := runProgram(ctx, passwordProgram, "LoadCertificatePassword", passwordBytesMax)
	if err != nil {
		return nil, err
	}
	password := strings.TrimRight(string(out), "\r\n")
	s.serving.configured.password.Store(&password)
	return parseServerPair(data, password, source)
}

// password returns the password of the server certificate: the last output of Password.Exec if that
// program has run, and otherwise the password from the settings.
func (s *Service) password() string {
	if cached := s.serving.configured.password.Load(); cached != nil {
		return *cached
	}
	return s.opts.Config.Certificates.Password
}

// parseServerPair parses PEM or PFX, either of which may be base64-encoded, as secret vaults print
// it.
func parseServerPair(data []byte, password, source string) (*cert.Pair, error) {
	if decoded, err := base64.StdEncoding.AppendDecode(nil, bytes.TrimSpace(data)); err == nil {
		data = decoded
		defer clear(decoded)
	}
	pair, err := cert.ParsePair(data, password, source)
	if err == nil && !hasUsage(pair.Leaf, x509.ExtKeyUsageServerAuth) {
		return nil, errcode.NotAServerCertificate.Errorf("the certificate %.64q in %s is not for servers", pair.Leaf.Subject.CommonName, source)
	}
	return pair, err
}

func runProgram(ctx context.Context, p subprocess.Program, operation string, bytesMax int) ([]byte, error) {
	out, err := p.Call(ctx, subprocess.Request{Operation: operation}, bytesMax)
	if err != nil {
		return nil, errcode.ProgramFailed.Errorf("%s: %v", operation, err)
	}
	return out, nil
}

func describeOutput(p subprocess.Program) string { return fmt.Sprintf("the output of %q", p.Path) }
