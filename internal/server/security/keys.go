package security

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/login"
)

// apiKeys holds a node's state for API keys. All tables are indexed by key ID. See ADR 0068.
type apiKeys struct {
	records table[keyRecord]
	// lastUses holds the time of each key's last use. It is separate from records, so that
	// recording a use never conflicts with an edit.
	lastUses table[time.Time]
	signOuts table[signOuts]

	server   login.Server
	unsealed sync.Map // maps IDs to *unsealedKey, for the keys that were presented to this node
}

func (k *apiKeys) init() {
	k.records.kind, k.lastUses.kind, k.signOuts.kind = "api-key", "api-key-use", "api-key-sign-outs"
}

// APIKey describes an API key. It contains no secret. Several keys can belong to one Account, and
// Name distinguishes them.
type APIKey struct {
	access.Grant
	ID            string
	Account, Name string
	CreatedAt     time.Time
	NotAfter      time.Time `json:",omitzero"` // zero if the key never expires
	LastUsed      time.Time `json:"-"`         // zero if the key was never used
}

type keyRecord struct {
	APIKey
	Public ed25519.PublicKey
	// Sealed is encrypted. It holds the secret that signs the key's tokens (tokenSecretBytes),
	// followed by the proof (login.Key.Proof), a secret with which the server shows a client during
	// a login that it knows the API key.
	Sealed []byte
}

const tokenSecretBytes = 32

// Keys manages API keys on behalf of one caller, which cannot create, change or revoke a key with a
// higher clearance than its own.
type Keys struct {
	service   *Service
	caller    access.Caller
	requestID string
}

// Keys returns the API key manager for one request of caller. The requestID may be empty.
func (s *Service) Keys(caller access.Caller, requestID string) *Keys {
	return &Keys{s, caller, requestID}
}

// List returns all keys, sorted by account and then by creation time.
func (k *Keys) List() (list []APIKey) {
	for id, r := range k.service.keys.records.rows(k.service.state()) {
		r.value.LastUsed = k.service.lastUse(id)
		list = append(list, r.value.APIKey)
	}
	slices.SortFunc(list, func(a, b APIKey) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), a.CreatedAt.Compare(b.CreatedAt), cmp.Compare(a.ID, b.ID))
	})
	return list
}

// Create adds a key with the account, name, grant and expiration of spec. An empty name defaults to
// the account's name. The key's secret text is only returned here, and never stored.
func (k *Keys) Create(ctx context.Context, spec APIKey) (created APIKey, text string, err error) {
	key := login.NewKey()
	spec.ID, spec.Name, spec.CreatedAt = key.ID.String(), cmp.Or(spec.Name, spec.Account), k.service.opts.Now().UTC()
	if err := k.validate(spec); err != nil {
		return created, "", err
	}
	if spec.isExpired(spec.CreatedAt) {
		return created, "", fault.Errorf(fault.Invalid, "the API key would have expired at %s", spec.NotAfter.Format(time.RFC3339))
	}
	secrets := append(make([]byte, tokenSecretBytes), key.Proof()...)
	defer clear(secrets)
	_, _ = rand.Read(secrets[:tokenSecretBytes]) // never fails
	sealed, err := k.service.seal("API key "+spec.ID, secrets)
	if err != nil {
		return created, "", err
	}
	// Do not pass the request ID: a retried request generates a different key, which must be stored
	// too.
	if err := k.service.applyChanges(ctx, "",
		k.service.keys.records.put(spec.ID, keyRecord{APIKey: spec, Public: key.Public(), Sealed: sealed}).IfEtag(0)); err != nil {
		return created, "", err
	}
	return spec, key.Text(), nil
}

// Edit replaces the name and grant of a key; an empty name keeps the current one. The change also
// applies to tokens that were already issued.
func (k *Keys) Edit(ctx context.Context, id, name string, g access.Grant) error {
	old, err := k.find(ctx, id)
	if err != nil {
		return err
	}
	old.value.Name, old.value.Grant = cmp.Or(name, old.value.Name), g
	if err := k.validate(old.value.APIKey); err != nil {
		return err
	}
	return k.service.applyChanges(ctx, k.requestID, k.service.keys.records.put(old.value.ID, old.value).IfEtag(old.etag))
}

// Revoke deletes a key, which invalidates its tokens and ends its sessions and streams.
func (k *Keys) Revoke(ctx context.Context, id string) error {
	old, err := k.find(ctx, id)
	if err != nil {
		return err
	}
	if id = old.value.ID; id == k.caller.ID {
		return fault.Errorf(fault.Invalid,
			"you cannot revoke the API key that you are using: create its replacement, and revoke it with that one")
	}
	tables := &k.service.keys
	return k.service.applyChanges(ctx, k.requestID, tables.records.remove(id).IfEtag(old.etag), tables.lastUses.remove(id), tables.signOuts.remove(id))
}

// find returns the key with the given ID, if the caller may manage it. If this node does not know
// the ID, find first catches up with the cluster.
func (k *Keys) find(ctx context.Context, idText string) (row[keyRecord], error) {
	id, ok := login.ParseID(idText)
	if !ok { // do not quote idText in the error, since it may be a complete key with its secret
		return row[keyRecord]{}, fault.Errorf(fault.Invalid,
			"the ID of an API key must be 32 hexadecimal digits: see rookery api-key list")
	}
	if _, ok := k.service.keys.records.rows(k.service.state())[id.String()]; !ok {
		if err := k.service.catchUp(ctx); err != nil {
			return row[keyRecord]{}, err
		}
	}
	r, ok := k.service.keys.records.rows(k.service.state())[id.String()]
	if !ok {
		return r, fault.Errorf(fault.Invalid, "no API key has the ID %s: see rookery api-key list", id)
	}
	return r, k.checkMayManage(r.value.Grant)
}

func (k *Keys) validate(key APIKey) error {
	for _, name := range []string{key.Account, key.Name} {
		if n := utf8.RuneCountInString(name); n == 0 || n > nameLengthMax || strings.ContainsFunc(name, unicode.IsControl) {
			return fault.Errorf(fault.Invalid,
				"the account and the name of an API key need 1 to %d printable characters",
				nameLengthMax)
		}
	}
	if key.Clearance == access.ClusterNode {
		return fault.Errorf(fault.Invalid,
			"an API key cannot have the clearance ClusterNode: use ValidUser, Operator or ClusterAdmin")
	}
	return cmp.Or(key.Validate(), k.checkMayManage(key.Grant))
}

func (k *Keys) checkMayManage(g access.Grant) error {
	if k.caller.MayManage(g) {
		return nil
	}
	return errcode.NotPermitted.Errorf("the clearance %s cannot manage API keys with the clearance %s", k.caller.Clearance, g.Clearance)
}

func (k *APIKey) isExpired(now time.Time) bool { return !k.NotAfter.IsZero() && now.After(k.NotAfter) }

// fullName returns the name of the key in messages and logs.
func (k *APIKey) fullName() string {
	if k.Name == k.Account {
		return k.Account
	}
	return k.Account + "/" + k.Name
}
