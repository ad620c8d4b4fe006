package redact_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/redact"
)

func TestValue_IsNeverPrinted(t *testing.T) {
	const secret = "canary"
	v := redact.New(secret)
	type holder struct {
		Public  redact.Value
		private redact.Value
		pointer *redact.Value
	}
	for _, subject := range []any{v, &v, holder{v, v, &v}, []redact.Value{v}, map[string]any{"a": v}} {
		var out strings.Builder
		for verb := range strings.FieldsSeq("%v %+v %#v %s %q %x %d %10.3s") {
			fmt.Fprintf(&out, verb+"\n", subject)
		}
		slog.New(slog.NewTextHandler(&out, nil)).Info("text", "value", subject)
		slog.New(slog.NewJSONHandler(&out, nil)).Info("json", "value", subject)
		if err := json.NewEncoder(&out).Encode(subject); err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(out.String()) {
			if strings.Contains(line, secret) || strings.Contains(line, fmt.Sprintf("%x", secret)) || !strings.Contains(line, redact.Mask) {
				t.Errorf("%T is printed as %s, want the mask and no secret", subject, line)
			}
		}
	}
	if v.Reveal() != secret || (redact.Value{}).Reveal() != "" {
		t.Errorf("Reveal() = %q, want the secret (and an empty string for the zero Value)", v.Reveal())
	}
}

func TestValue_UnmarshalRejectsMask(t *testing.T) {
	var in struct{ Password redact.Value }
	if err := json.Unmarshal([]byte(`{"Password":"a"}`), &in); err != nil || in.Password.Reveal() != "a" {
		t.Errorf("after Unmarshal, Reveal() = %q with error %v; want \"a\" and no error", in.Password.Reveal(), err)
	}
	if err := json.Unmarshal([]byte(`{"Password":"***"}`), &in); err == nil {
		t.Error("Unmarshal accepted the mask, want an error")
	}
}
