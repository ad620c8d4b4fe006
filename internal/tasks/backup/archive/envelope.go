package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path"
	"strconv"
)

// The content of a manifest or timeline file is wrapped in an envelope: a JSON object with a fixed
// beginning and end, so that the hash covers every byte. All later versions keep this envelope:
//
//	{"SHA256":"<of the file's own name, a line feed, and all that follows>","Format":1,"Content":{…}}
const (
	envelopeStart   = `{"SHA256":"`
	envelopeFormat  = `","Format":`
	envelopeHashEnd = len(envelopeStart) + 2*sha256.Size
)

// envelope is the outer JSON object of a manifest or timeline file. It contains either Content, in
// clear text, or Encrypted: a packed file that holds the file's name, a line feed and the content.
type envelope struct {
	Content   json.RawMessage
	Encrypted []byte
}

// envelopeSum returns the hash for the envelope of the named file. rest is all that follows the
// digits of the hash. The name is hashed without its folder, so that folders can be moved.
func envelopeSum(name string, rest []byte) string {
	h := sha256.New()
	h.Write([]byte(path.Base(name) + "\n"))
	h.Write(rest)
	return hex.EncodeToString(h.Sum(nil))
}

func encodeEnvelope(name string, v any, key *Key) (Object, []byte, error) {
	body, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		return Object{}, nil, fmt.Errorf("encode %s: %w", describeFile(name), err)
	}
	property := "Content"
	if key != nil {
		property = "Encrypted"
		// encoding a byte slice cannot fail
		body, _ = json.Marshal(pack(append([]byte(path.Base(name)+"\n"), body...), Packing{Key: key}, metadataContent))
	}
	rest := fmt.Appendf(nil, "%s%d,%q:%s}\n", envelopeFormat, Version, property, body)
	b := append([]byte(envelopeStart+envelopeSum(name, rest)), rest...)
	if len(b) > ManifestBytesMax {
		return Object{}, nil, &TooLargeError{What: "bytes in a manifest", Max: ManifestBytesMax}
	}
	return Describe(name, b), b, nil
}

// decodeEnvelope checks the envelope in b, decrypts its content if necessary, and unmarshals that
// content into v. If the hash does not match, it reports a file that begins like an envelope but
// lacks the final "}\n" as Shortened, and any other file as Changed.
func decodeEnvelope(name string, b []byte, key *Key, v any) (encrypted bool, err error) {
	if len(b) < envelopeHashEnd || !bytes.HasPrefix(b, []byte(envelopeStart)) ||
		string(b[len(envelopeStart):envelopeHashEnd]) != envelopeSum(name, b[envelopeHashEnd:]) {
		if !bytes.HasSuffix(b, []byte("}\n")) && bytes.HasPrefix([]byte(envelopeStart), b[:min(len(b), len(envelopeStart))]) {
			return false, &DamagedError{Name: name, Damage: Shortened, Detail: "its end is missing"}
		}
		return false, newDamagedError(name, "it does not match its SHA-256: it was changed or renamed, or Rookery did not write it")
	}
	digits, _, _ := bytes.Cut(bytes.TrimPrefix(b[envelopeHashEnd:], []byte(envelopeFormat)), []byte(","))
	version, err := strconv.Atoi(string(digits))
	if err == nil && version > Version {
		return false, &NewerFormatError{Name: name, Found: version}
	}
	var d envelope
	if err != nil || json.Unmarshal(b, &d) != nil {
		return false, newDamagedError(name, "it is not valid JSON")
	}
	if encrypted = d.Encrypted != nil; encrypted {
		if d.Content, err = decryptContent(name, d.Encrypted, key); err != nil {
			return true, err
		}
	}
	if err := json.Unmarshal(d.Content, v); err != nil {
		return encrypted, newDamagedError(name, "its content is invalid: %v", err)
	}
	return encrypted, nil
}

func decryptContent(name string, b []byte, key *Key) ([]byte, error) {
	u, err := newUnpacker(name, b, key, metadataContent)
	if err != nil {
		return nil, err
	}
	if u.aead == nil {
		return nil, newDamagedError(name, "its content is not encrypted")
	}
	if b, err = u.decodeFrames(b[headerBytes:], 0, ManifestBytesMax); err != nil {
		return nil, err
	}
	b, ok := bytes.CutPrefix(b, []byte(path.Base(name)+"\n"))
	if !ok {
		return nil, newDamagedError(name, "it was written under another name")
	}
	return b, nil
}
