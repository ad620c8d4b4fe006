//go:build !purego

package rlz

import "golang.org/x/sys/cpu"

func (d *Decoder) copyPhrases(out, block []byte, pos position) position {
	if !cpu.X86.HasAVX2 {
		return d.copyPhrasesPortably(out, block, pos)
	}
	return copyPhrasesAVX2(&d.dictionary, out, block, pos)
}

// copyPhrasesAVX2 is copyPhrasesPortably with three stores for each phrase instead of five.
//
//go:noescape
func copyPhrasesAVX2(dictionary *paddedDictionary, out, block []byte, pos position) position
