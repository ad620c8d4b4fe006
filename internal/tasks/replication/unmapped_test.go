package replication_test

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
)

func TestSet_SendsBacklogAbovePinLimit(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		g := env.addGroup(2, func(g *group) {
			g.key = 1
			g.txPageBytesMax = 512 << 10
		})
		source, absent := g.replicas[0], g.replicas[1]
		g.stop(absent)
		data := make([]byte, 20<<10)
		for i := range 50 {
			_, _ = rand.Read(data)
			source.put(env.t, fmt.Sprint("docs/", i), fmt.Sprintf(`{"Data":"%x"}`, data))
		}
		must(env.t, source.db.Env().Flush())
		g.start(absent)
		settle()
		if _, body := absent.document(env.t, "docs/49"); !strings.Contains(body, hex.EncodeToString(data)) {
			env.t.Error("the last document has not arrived")
		}
	})
}
