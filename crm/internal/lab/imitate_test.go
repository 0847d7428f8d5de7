package lab

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/internal/golden"
)

// TestImitate reads stories: a configuration, and the hosts that are made for it.
func TestImitate(t *testing.T) { golden.Archives(t, "testdata/imitate.txtar", imitateStories) }

func imitateStories(t *testing.T, stories *txtar.Archive) {
	files := stories.Files
	for i := 0; i+1 < len(files); i += 2 {
		given, want := files[i], &files[i+1]
		t.Run(strings.TrimSuffix(given.Name, ".hcl"), func(t *testing.T) {
			doc := config.Document{Name: given.Name, Text: given.Data}
			decoded, found := config.Decode(config.NewSet(doc), config.Options{NoLints: true})
			if found.HasErrors() {
				t.Fatal(found.Render(false))
			}
			o := DefaultOptions()
			notes := o.Imitate(decoded)
			if err := o.check(); err != nil {
				t.Error(err)
			}
			got := describe(&o)
			for _, note := range notes {
				got += note + "\n"
			}
			want.Data = []byte(got)
		})
	}
}

// describe prints the hosts that options make.
func describe(o *Options) string {
	var b strings.Builder
	for _, m := range o.machines() {
		fmt.Fprintf(&b, "%s %v\n", m.Name, m.Addresses)
	}
	members := o.Members
	if members == 0 {
		members = o.Links
	}
	fmt.Fprintf(&b, "cluster on %d of %d links, ports %v, interfaces %q\n", members, o.Links, o.Ports, o.Interfaces)
	for _, d := range o.Disks {
		fmt.Fprintf(&b, "disk %s %d MiB %s\n", d.Path, d.Size, d.Type)
	}
	fmt.Fprintf(&b, "folders %v, own fencing %v\n", o.Folders, o.OwnFencing)
	return b.String()
}

// TestExamplesCanBeTried: the lab understands what it is most likely to be tried with.
func TestExamplesCanBeTried(t *testing.T) {
	for _, folder := range []string{"web", "disks"} {
		text, err := os.ReadFile("../../../examples/" + folder + "/cluster.hcl")
		if err != nil {
			t.Fatal(err)
		}
		doc, swapped := SwapFencing(config.Document{Name: "cluster.hcl", Text: text})
		if len(swapped) == 0 {
			t.Errorf("%s: no fence device was found", folder)
		}
		decoded, found := config.Decode(config.NewSet(doc), config.Options{NoLints: true})
		if found.HasErrors() {
			t.Errorf("%s: %s\n%s", folder, found.Render(false), doc.Text)
		}
		for _, f := range decoded.Fences {
			if f.Agent != "fence_hosts" {
				t.Errorf("%s: %s is still a %s", folder, f.Name, f.Agent)
			}
		}
	}
}

// TestSwapFencing: only what belongs to the device is replaced.
func TestSwapFencing(t *testing.T) {
	const given = `# boards
fence "ipmi" "ipmi" {
  for_each        = local.boards
  targets         = [each.key]
  ip              = each.value     # the board
  password        = secret("ipmi")
  pcmk_delay_base = "5s"
  op "monitor" { interval = "60s" }
}

resource "vip" "a" { ip = "192.0.2.1" } # stays
fence "fence_sbd" "disk" { devices = "/dev/a" }
`
	const want = `# boards
fence "fence_hosts" "ipmi" {
  for_each        = local.boards
  targets         = [each.key]
  pcmk_delay_base = "5s"
  op "monitor" { interval = "60s" }
  socket = "/var/lib/hosts/fence.sock" # the lab's power switch, instead of ipmi
}

resource "vip" "a" { ip = "192.0.2.1" } # stays
fence "fence_hosts" "disk" {
  socket = "/var/lib/hosts/fence.sock" # the lab's power switch, instead of fence_sbd
}
`
	got, swapped := SwapFencing(config.Document{Name: "x", Text: []byte(given)})
	if diff := cmp.Diff(want, string(got.Text)); diff != "" || len(swapped) != 2 {
		t.Errorf("swapped %v (-want +got):\n%s", swapped, diff)
	}
	broken := config.Document{Name: "x", Text: []byte(`fence "ipmi" "a" {`)}
	if got, swapped := SwapFencing(broken); string(got.Text) != string(broken.Text) || swapped != nil {
		t.Errorf("a broken text came back as %q", got.Text)
	}
}
