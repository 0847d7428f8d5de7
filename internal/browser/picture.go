package browser

import (
	"bytes"
	"cmp"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"slices"
)

// Picture is a PNG of what the window shows. It has at most 256 colours, which makes it a third as large.
func (t *Tab) Picture() []byte {
	t.b.t.Helper()
	var answer struct{ Data []byte }
	t.call("Page.captureScreenshot", nil, &answer)
	full, err := png.Decode(bytes.NewReader(answer.Data))
	if err != nil {
		t.b.t.Fatal(err)
	}
	small := image.NewPaletted(full.Bounds(), commonest(full))
	draw.Draw(small, full.Bounds(), full, image.Point{}, draw.Src)
	var out bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, small); err != nil {
		t.b.t.Fatal(err)
	}
	return out.Bytes()
}

// commonest passes over rare colours that are close to one that it has: the edges of letters would take all places.
func commonest(picture image.Image) (palette color.Palette) {
	counts := map[[3]uint8]int{}
	for y := range picture.Bounds().Dy() {
		for x := range picture.Bounds().Dx() {
			r, g, b, _ := picture.At(x, y).RGBA()
			counts[[3]uint8{uint8(r >> 8), uint8(g >> 8), uint8(b >> 8)}]++
		}
	}
	taken := map[[3]uint8]bool{}
	for _, c := range slices.SortedFunc(maps.Keys(counts), func(a, b [3]uint8) int { return cmp.Or(counts[b]-counts[a], slices.Compare(a[:], b[:])) }) {
		if near := [3]uint8{c[0] / 16, c[1] / 16, c[2] / 16}; len(palette) < 256 && (!taken[near] || counts[c] > 1000) {
			palette, taken[near] = append(palette, color.RGBA{c[0], c[1], c[2], 255}), true
		}
	}
	return palette
}
