// Package webhook is a receiver of Rookery's webhooks that needs only the standard library. docs/guides/webhooks.md explains it.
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
	// tolerance is how old a request may be, so that a recorded one cannot be replayed later.
	tolerance = 5 * time.Minute
)

// Receiver verifies each request with secret ("whsec_…"), and calls handle for each document. A document for which handle fails is delivered again.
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
			id := idOf(entry.Item)
			if err := handle(id, entry.Item); err != nil {
				failed = append(failed, map[string]string{"Id": id, "Error": err.Error()})
			}
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"Failed": failed}) // a response that is lost leads to a retry
	}), nil
}

// verify accepts a request if one of its signatures matches. There are two while a secret is rotated.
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

func idOf(document json.RawMessage) string {
	var d struct {
		Metadata struct {
			ID string `json:"@id"`
		} `json:"@metadata"`
	}
	_ = json.Unmarshal(document, &d) // it is part of a body that has been parsed
	return d.Metadata.ID
}
