package main

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestValidationSet_KeepsConcurrentChanges(t *testing.T) {
	t.Parallel()
	expect := program.ExpectAt(t, clitest.StartSample(t))
	file := filepath.Join(t.TempDir(), "schema.json")
	if err := os.WriteFile(file, []byte(`{}`), 0o600); err != nil {
		t.Fatal(err)
	}
	const collections = 8
	var commands sync.WaitGroup
	for i := range collections {
		commands.Go(func() { expect(0, "saved", "validation set", fmt.Sprint("Collection", i), file) })
	}
	commands.Wait()
	for i := range collections {
		expect(0, fmt.Sprint("Collection", i), "validation list")
	}
	expect(0, "has no documents", "validation audit", "Collection0")
}

func TestSettingsSet_KeepsConcurrentChanges(t *testing.T) {
	t.Parallel()
	expect := program.ExpectAt(t, clitest.StartSample(t))
	keys := []string{"Patching.MaxStepsForScript", "Patching.MaxTimeForScriptInMs"}
	for round := range 4 {
		value := fmt.Sprint(12340 + round)
		var commands sync.WaitGroup
		for _, key := range keys {
			commands.Go(func() { expect(0, "saved", "settings set", key, value) })
		}
		commands.Wait()
		for _, key := range keys {
			expect(0, value, "settings get", key)
		}
	}
}
