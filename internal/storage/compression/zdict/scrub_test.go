package zdict

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"unsafe"
)

// marker appears throughout the test values, and must not remain in memory after scrubbing.
const marker = "Top5ecret!"

// markedValues returns values that make zstd produce literals, matches, multiple blocks and raw
// blocks.
func markedValues() [][]byte {
	noise := scrubText(40_000)
	return [][]byte{
		[]byte(strings.Repeat(marker+" and some words around it, not all the same: ", 3)),
		[]byte(`{"Name":"` + marker + `","City":"London","Address":{"Street":"Baker Street","No":221},"Tags":["a","b","c"],"Again":"London"}`),
		bytes.Join([][]byte{noise[:3000], []byte(marker), noise[3000:9000], []byte(marker), noise[100:300]}, nil),
		bytes.Join([][]byte{noise, noise[:200], []byte(marker), noise[:20000], bytes.Repeat([]byte(marker), 20000)}, nil),
	}
}

// TestScrub_ErasesValuesFromMemory searches all memory reachable from an encoder and a decoder, up
// to the capacity of each buffer. As a control, it must find the marker in the encoder before
// Scrub, or in a decoder that does not wipe.
func TestScrub_ErasesValuesFromMemory(t *testing.T) {
	samples := make([][]byte, 100)
	for i := range samples {
		samples[i] = []byte(strings.Repeat(`{"Name":"Ada","City":"London","No":`, 2+i%5) + string(rune('a'+i%26)))
	}
	trained, err := Train(1, samples, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range []*Dictionary{nil, {ID: 1, Bytes: trained.Bytes}} {
		enc, err := NewEncoder(d)
		if err != nil {
			t.Fatal(err)
		}
		nonWiping, err := NewDecoder(d, DecoderOptions{})
		if err != nil {
			t.Fatal(err)
		}
		wiping, err := NewDecoder(d, DecoderOptions{Wipe: true})
		if err != nil {
			t.Fatal(err)
		}
		foundBeforeScrub := 0
		for i, value := range markedValues() {
			stored := enc.Append(nil, value)
			if found := findInMemory(enc, marker); found != "" {
				foundBeforeScrub++
			}
			for range 2 {
				if _, err := nonWiping.Append(nil, stored); err != nil {
					t.Fatal(err)
				}
				if _, err := wiping.Append(nil, stored); err != nil {
					t.Fatal(err)
				}
			}
			if findInMemory(nonWiping, marker) != "" {
				foundBeforeScrub++
			}
			if found := findInMemory(wiping, marker); found != "" {
				t.Errorf("value %d, dictionary %v: the decoder still contains the marker in %s", i, d != nil, found)
			}
			enc.Scrub()
			if found := findInMemory(enc, marker); found != "" {
				t.Errorf("value %d, dictionary %v: the encoder still contains the marker in %s", i, d != nil, found)
			}
		}
		if foundBeforeScrub == 0 {
			t.Error("the marker was never found before scrubbing, so the search proves nothing")
		}
	}
}

// findInMemory returns the field path of a byte slice or array that is reachable from root and
// contains text, or "" if there is none.
func findInMemory(root any, text string) string {
	w := walker{text: text, seen: map[unsafe.Pointer]bool{}}
	w.walk(reflect.ValueOf(root), reflect.TypeOf(root).String())
	return w.foundPath
}

// A walker searches the memory that is reachable from a value for text.
type walker struct {
	text      string
	seen      map[unsafe.Pointer]bool
	foundPath string
}

func (w *walker) walk(v reflect.Value, path string) {
	if w.foundPath != "" {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() && !w.seen[v.UnsafePointer()] {
			w.seen[v.UnsafePointer()] = true
			w.walk(v.Elem(), path)
		}
	case reflect.Interface:
		if !v.IsNil() {
			w.walk(v.Elem(), path)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			w.walk(v.Field(i), path+"."+v.Type().Field(i).Name)
		}
	case reflect.Slice:
		w.walkSlice(v, path)
	case reflect.Array:
		w.walkArray(v, path)
	case reflect.Map:
		for _, key := range v.MapKeys() {
			w.walk(v.MapIndex(key), path+"[]")
		}
	case reflect.Chan:
		w.walkChan(v, path)
	default:
	}
}

func (w *walker) walkSlice(v reflect.Value, path string) {
	if v.Cap() == 0 {
		return
	}
	fullCapacity := v.Slice(0, v.Cap())
	if v.Type().Elem().Kind() == reflect.Uint8 {
		if bytes.Contains(fullCapacity.Bytes(), []byte(w.text)) {
			w.foundPath = path
		}
		return
	}
	if !isScalar(v.Type().Elem()) {
		for i := range fullCapacity.Len() {
			w.walk(fullCapacity.Index(i), path+"[]")
		}
	}
}

func (w *walker) walkArray(v reflect.Value, path string) {
	if !isScalar(v.Type().Elem()) {
		for i := range v.Len() {
			w.walk(v.Index(i), path+"[]")
		}
	} else if v.CanAddr() && v.Len() > 0 {
		b := unsafe.Slice((*byte)(unsafe.Pointer(v.UnsafeAddr())), v.Type().Size())
		if bytes.Contains(b, []byte(w.text)) {
			w.foundPath = path
		}
	}
}

// walkChan receives each buffered item of a channel, inspects it, and sends it back.
func (w *walker) walkChan(v reflect.Value, path string) {
	if v.IsNil() || !v.CanAddr() {
		return
	}
	c := reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem()
	for range c.Len() {
		item, _ := c.Recv()
		w.walk(item, path+"<-")
		c.Send(item)
	}
}

// isScalar reports whether values of type t contain no other values to walk.
func isScalar(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Interface, reflect.Struct, reflect.Slice, reflect.Array, reflect.Map, reflect.Chan, reflect.Func:
		return false
	default:
		return true
	}
}
