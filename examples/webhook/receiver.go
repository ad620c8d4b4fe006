// Package webhook is an example of a receiver for Rookery's webhooks. It depends only on the
// standard library. docs/develop/webhooks.md explains it.
package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const (
	bodyBytesMax = 32 << 20
	// tolerance is how far the timestamp of a request may be from the current time. It keeps a
	// recorded request from being replayed later.
	tolerance = 5 * time.Minute
)

// Receiver returns a handler that verifies each request with secret ("whsec_…"), and calls handle
// for each document in it. If handle returns an error, that document is delivered again.
func Receiver(secret string, handle func(id string, document json.RawMessage) error) (http.Handler, error) {
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
	if err != nil {
		return nil, err
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyBytesMax))
		if err != nil || !verify(key, r.Header, body) {
			http.Error(w, `{"Error":"invalid signature"}`, http.StatusUnauthorized)
			return
		}
		var message struct {
			Data struct {
				Items []struct{ Item json.RawMessage }
			}
		}
		if err := json.Unmarshal(body, &message); err != nil {
			http.Error(w, `{"Error":"invalid JSON"}`, http.StatusBadRequest)
			return
		}
		var failed []map[string]string
		for _, entry := range message.Data.Items {
			id := documentID(entry.Item)
			if err := handle(id, entry.Item); err != nil {
				failed = append(failed, map[string]string{"Id": id, "Error": err.Error()})
			}
		}
		// Ignore write errors: if the response is lost, the server retries.
		_ = json.NewEncoder(w).Encode(map[string]any{"Failed": failed})
	}), nil
}

// verify reports whether the request is recent and one of its signatures is valid. A request has
// two signatures while the secret is being rotated. The headers and the signed text follow the
// Standard Webhooks specification.
func verify(key []byte, header http.Header, body []byte) bool {
	timestamp := header.Get("webhook-timestamp")
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil || time.Since(time.Unix(seconds, 0)).Abs() > tolerance {
		return false
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(header.Get("webhook-id") + "." + timestamp + "."))
	mac.Write(body)
	want := "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	for signature := range strings.FieldsSeq(header.Get("webhook-signature")) {
		if hmac.Equal([]byte(signature), []byte(want)) {
			return true
		}
	}
	return false
}

func documentID(document json.RawMessage) string {
	var d struct {
		Metadata struct {
			ID string `json:"@id"`
		} `json:"@metadata"`
	}
	_ = json.Unmarshal(document, &d) // The document is valid JSON, because the whole body has been parsed.
	return d.Metadata.ID
}
