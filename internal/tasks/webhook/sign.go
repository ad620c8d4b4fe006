package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/redact"
)

// secretPrefix begins the value of a secret that is intended for webhooks. A secret without it is
// never used as a key. Otherwise a user could name any stored secret, such as a password, and then
// use the signatures to guess it offline.
const secretPrefix = "whsec_"

// loadSigningKeys returns the keys of the named secrets, ignoring empty names. Secrets are read for
// each request, so a new value takes effect without a restart.
func loadSigningKeys(secrets redact.Source, names ...string) (keys [][]byte, err error) {
	for _, name := range names {
		if name == "" {
			continue
		}
		secret, err := secrets.Secret(name)
		if err != nil {
			return nil, fmt.Errorf("cannot sign the webhook: %w", err)
		}
		text, hasPrefix := strings.CutPrefix(strings.TrimSpace(secret.Reveal()), secretPrefix)
		key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
		if !hasPrefix || err != nil || len(key) < keyBytesMin {
			return nil, fmt.Errorf("cannot sign the webhook: secret %q is not %s followed by %d or more bytes in "+
				"base64: create one with echo \"%[2]s$(openssl rand -base64 32)\"",
				name, secretPrefix, keyBytesMin)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// signature returns the value of the webhook-signature header, with one signature per key.
func signature(keys [][]byte, id, timestamp string, body []byte) string {
	signatures := make([]string, len(keys))
	for i, key := range keys {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(id + "." + timestamp + "."))
		mac.Write(body)
		signatures[i] = "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	}
	return strings.Join(signatures, " ")
}
