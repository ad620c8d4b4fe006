//go:build !amd64 || purego

package rlz

func (d *Decoder) copyPhrases(out, block []byte, pos position) position {
	return d.copyPhrasesPortably(out, block, pos)
}
