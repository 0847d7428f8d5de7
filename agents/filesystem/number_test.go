package filesystem

import (
	"os"
	"path/filepath"
	"testing"
)

// One device has one number under all its names.
func TestNumber(t *testing.T) {
	device, other := disk(t), disk(t)
	link := filepath.Join(t.TempDir(), "alias")
	if err := os.Symlink(device, link); err != nil {
		t.Fatal(err)
	}
	uuid := command(t, "blkid", "-p", "-o", "value", "-s", "UUID", device)
	label := "my data " + uuid[:8] // findfs sees all devices of the machine, and caches their labels
	command(t, "tune2fs", "-L", label, device)
	want := Number(t.Context(), device)
	if want == "" || want == Number(t.Context(), other) {
		t.Fatalf("%s has the number %q", device, want)
	}
	for _, name := range []string{link, "UUID=" + uuid, `UUID="` + uuid + `"`, "LABEL=" + label} {
		if got := Number(t.Context(), name); got != want {
			t.Errorf("%s has the number %q, want %q", name, got, want)
		}
	}
	for _, name := range []string{"/dev/null", link + "x", "UUID=12-34", "server:/data"} {
		if got := Number(t.Context(), name); got != "" {
			t.Errorf("%s has the number %q", name, got)
		}
	}
}

// A tag leads to the link that udev makes for it.
func TestTagsAsLinks(t *testing.T) {
	for device, want := range map[string]string{
		"LABEL=my data":     `/dev/disk/by-label/my\x20data`,
		`LABEL=my\x20data`:  `/dev/disk/by-label/my\x20data`,
		"PARTLABEL=a/b":     `/dev/disk/by-partlabel/a\x2fb`,
		`LABEL="Geschäft"`:  "/dev/disk/by-label/Geschäft",
		"UUID=12ab-34":      "/dev/disk/by-uuid/12ab-34",
		"ID=dm-name-vg-a_1": "/dev/disk/by-id/dm-name-vg-a_1",
		"/dev/my data":      "/dev/my data",
	} {
		if got := devicePath(device); got != want {
			t.Errorf("%s: %s, want %s", device, got, want)
		}
	}
}
