package patch

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

func TestChange_DeletesFieldsThatClientsSetToUndefined(t *testing.T) {
	args, err := jsondoc.Parse([]byte(`{"val_1":null}`))
	if err != nil {
		t.Fatal(err)
	}
	for script, want := range map[string]string{
		"this.A = args.val_1;":                          "this.A = args.val_1;",
		"this.A = args.val_1;\nthis.B.C = args.val_12;": "this.A = args.val_1;\ndelete this.B.C;",
		"this.A = args.val_0":                           "delete this.A;",
		"this.A = args.nmae;":                           "this.A = args.nmae;",
		"this.A = args.val_0 + 1;":                      "this.A = args.val_0 + 1;",
	} {
		if got := (&Change{Script: script, Args: args}).source(); got != want {
			t.Errorf("%q runs as %q, want %q", script, got, want)
		}
	}
}
