package securityapi

import (
	"encoding/base64"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

// keyBytes is the length of a database's encryption key.
const keyBytes = 32

// postEncryptionKey stores the encryption key for a database that has yet to be created.
func (h *handler) postEncryptionKey(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the database's name"}
	}
	if tag := r.Params.Get("node"); tag != "" && tag != h.server.NodeTag() {
		return &web.UnsupportedError{What: "sending keys to node " + web.Truncate(tag), Hint: "send the request to that node"}
	}
	text, err := r.ReadBody()
	defer clear(text)
	if err != nil {
		return err
	}
	key := new([keyBytes]byte)
	defer clear(key[:])
	if err := keyring.ReadKey(key, text, "the request body"); err != nil {
		return err
	}
	if err := h.server.StoreKey(r.HTTP.Context(), name, key); err != nil {
		return err
	}
	r.Status = http.StatusCreated
	return nil
}

// generateEncryptionKey generates an encryption key and returns it without storing it.
func (h *handler) generateEncryptionKey(r *web.Request) error {
	key := new([keyBytes]byte)
	defer clear(key[:])
	if err := h.server.NewKey(r.HTTP.Context(), key); err != nil {
		return err
	}
	r.ContentType = "text/plain; charset=utf-8"
	r.SetHeader("Cache-Control", "no-store")
	r.Buf = base64.StdEncoding.AppendEncode(r.Buf, key[:])
	return nil
}
