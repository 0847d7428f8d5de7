package filetree

import (
	"archive/tar"
	"bytes"
	"io"
	"testing"
)

func TestUnpackRefusesUnsafeItems(t *testing.T) {
	for _, h := range []tar.Header{
		{Name: "../a"},
		{Name: "/a"},
		{Name: "a/../../b"},
		{Name: "."},
		{Name: "a\nb"},
		{Name: "large", Size: 11},
		{Name: "..", Typeflag: tar.TypeDir},
		{Name: "a", Typeflag: tar.TypeFifo},
		{Name: "a", Typeflag: tar.TypeSymlink, Linkname: "../b"},
		{Name: "a", Typeflag: tar.TypeLink, Linkname: "../b"},
	} {
		var archive bytes.Buffer
		if err := tar.NewWriter(&archive).WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		visited := false
		if err := Unpack(&archive, Limits{10, 10}, func(*tar.Header, io.Reader) error { visited = true; return nil }); err == nil || visited {
			t.Errorf("%+v was accepted", h)
		}
	}
}
