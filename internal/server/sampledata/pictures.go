package sampledata

import (
	"fmt"
	"iter"
)

// Picture is an attachment of a sample document.
type Picture struct {
	DocumentID string
	Name       string
	Content    []byte // an SVG image
}

// PictureType is the content type of all pictures.
const PictureType = "image/svg+xml"

// colors are the background colors, which the pictures use in turn. All are dark enough for white
// letters.
var colors = []string{"#7a3e9d", "#2f6f4f", "#a3402f", "#2b5f9e", "#8a6414", "#9c2f5c", "#4b6b1f", "#2c7580", "#5b4bb0"}

// Pictures yields an icon for each category and an avatar with initials for each employee. There
// are 17 distinct pictures, and their bytes are always the same.
func Pictures() iter.Seq[Picture] {
	return func(yield func(Picture) bool) {
		for i, s := range categorySpecs {
			if !yield(newPicture(documentID("categories", i+1), "image.svg", square, i, s.name[:1])) {
				return
			}
		}
		for i, s := range staff {
			if !yield(newPicture(documentID("employees", i+1), "photo.svg", circle, i, s.first[:1]+s.last[:1])) {
				return
			}
		}
	}
}

const (
	// square and circle are the SVG elements for the background of a picture, with %s for the
	// color.
	square = `<rect width="96" height="96" rx="12" fill="%s"/>`
	circle = `<circle cx="48" cy="48" r="48" fill="%s"/>`
)

func newPicture(docID, name, shape string, colorIndex int, letters string) Picture {
	text := fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 96 96">`+shape, colors[colorIndex%len(colors)])
	text = fmt.Appendf(text,
		`<text x="48" y="62" font-family="sans-serif" font-size="40" text-anchor="middle" fill="#fff">%s</text></svg>`+"\n",
		letters)
	return Picture{docID, name, text}
}
