package docapi

import "testing"

func FuzzParseChangesCommand(f *testing.F) {
	f.Add([]byte(`{"CommandId":1,"Command":"watch-doc","Param":"users/1"}`))
	f.Add([]byte(`{"CommandId":2,"Command":"watch-operation","Param":7}`))
	f.Add([]byte(`{"CommandId":3,"Command":"watch-document-counter","Params":["users/1","likes"]}`))
	f.Fuzz(func(_ *testing.T, text []byte) { _, _ = parseChangesCommand(text) })
}
