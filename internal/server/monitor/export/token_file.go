package export

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// TokenFile checks bearer tokens against a file with one token on each line. The file may be
// replaced at any time. Its methods are safe for concurrent use.
type TokenFile struct {
	fs   fs.FS
	name string
	now  func() time.Time
	log  *slog.Logger

	mu      sync.Mutex
	hashes  []tokenHash
	readAt  time.Time     // when the last read started
	reading chan struct{} // nil unless a read is running; closed when it ends or times out
	failed  bool          // whether the last read failed
}

// tokenHash is compared instead of a token, so that the time of a comparison reveals nothing.
type tokenHash = [sha256.Size]byte

// OpenTokenFile reads the named file, and returns an error unless it has valid tokens.
func OpenTokenFile(fsys fs.FS, name string, now func() time.Time, log *slog.Logger) (*TokenFile, error) {
	hashes, err := readTokens(fsys, name)
	if err != nil {
		return nil, err
	}
	return &TokenFile{fs: fsys, name: name, now: now, log: log, hashes: hashes, readAt: now()}, nil
}

// Contains reports whether token is in the file. It first rereads the file if the last read is
// older than tokenAgeMax. While that read hangs, the previous tokens remain valid.
func (f *TokenFile) Contains(token string) bool {
	if reading := f.startReadIfDue(); reading != nil {
		<-reading
	}
	hash := sha256.Sum256([]byte(token))
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Contains(f.hashes, hash)
}

// startReadIfDue returns the channel of the running read, or nil if there is none.
func (f *TokenFile) startReadIfDue() <-chan struct{} {
	now := f.now()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reading == nil && now.Sub(f.readAt).Abs() >= tokenAgeMax {
		f.readAt = now
		f.reading = make(chan struct{})
		// A read cannot be interrupted, so no caller waits for this goroutine to end.
		go f.reread(f.reading)
	}
	return f.reading
}

// reread updates the tokens. It closes done when it ends, or after tokenReadTimeout.
func (f *TokenFile) reread(done chan struct{}) {
	release := sync.OnceFunc(func() { close(done) })
	defer release()
	defer time.AfterFunc(tokenReadTimeout, release).Stop()

	hashes, err := readTokens(f.fs, f.name)
	// Removing or emptying the file revokes its tokens. An I/O error or a lack of file descriptors
	// does not, because metrics are needed most during such failures.
	revoked := errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) ||
		err != nil && fault.Of(err) == fault.Invalid
	f.mu.Lock()
	if err == nil || revoked {
		f.hashes = hashes
	}
	firstFailure := err != nil && !f.failed
	f.failed = err != nil
	f.reading = nil
	f.mu.Unlock()
	if firstFailure {
		f.log.Warn("failed to read the monitoring token file", "err", err, "tokens_revoked", revoked)
	}
}

func readTokens(fsys fs.FS, name string) ([]tokenHash, error) {
	info, err := fs.Stat(fsys, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > tokenFileBytesMax {
		return nil, fault.Errorf(fault.Invalid, "expected a regular file of at most %d bytes", tokenFileBytesMax)
	}
	text, err := fs.ReadFile(fsys, name)
	if err != nil {
		return nil, err
	}
	var hashes []tokenHash
	for i, line := range strings.Split(string(text), "\n") {
		token := strings.TrimSpace(line)
		if token == "" {
			continue
		}
		if len(token) < tokenBytesMin || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return nil, fault.Errorf(fault.Invalid,
				"line %d is not a token: expected at least %d ASCII characters without spaces, "+
					"such as the output of `openssl rand -hex 32`", i+1, tokenBytesMin)
		}
		hashes = append(hashes, sha256.Sum256([]byte(token)))
	}
	if len(hashes) == 0 {
		return nil, fault.Errorf(fault.Invalid, "the file has no token")
	}
	return hashes, nil
}
