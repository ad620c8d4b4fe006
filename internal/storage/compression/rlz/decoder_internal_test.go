package rlz

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestCopyPhrases_MatchesPortableForm(t *testing.T) {
	t.Parallel()
	source := rand.NewChaCha8([32]byte{})
	random := rand.New(source)
	var d Decoder
	_, _ = source.Read(d.dictionary[:])
	for range 5000 {
		block := make([]byte, 1+random.IntN(200))
		_, _ = source.Read(block)
		got := make([]byte, SlackBytes+random.IntN(1000))
		want, start := bytes.Clone(got), position{literal: 1, phrase: 1 + random.IntN(len(block))}
		if d.copyPhrases(got, block, start) != d.copyPhrasesPortably(want, block, start) || !bytes.Equal(got, want) {
			t.Fatalf("the results differ for %x from %v", block, start)
		}
	}
}
