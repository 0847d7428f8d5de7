package filesystem

import "testing"

func TestContents(t *testing.T) {
	with := func(offset int, text string) []byte {
		b := make([]byte, EndLength)
		copy(b[offset:], text)
		return b
	}
	for _, x := range []struct {
		head, tail []byte
		want       string
	}{
		{nil, nil, ""},
		{with(0, ""), with(0, ""), ""},
		{with(0, "SBD_SBD_"), nil, ""},
		{with(1080, "\x53\xef"), nil, "the file system ext2"},
		{with(512, "LABELONE"), nil, "an LVM physical volume"},
		{with(4096, raidMagic), nil, "a member of a RAID"},
		{with(0, ""), with(EndLength-8192, raidMagic), "a member of a RAID"},
		{with(0, "LUKS\xba\xbe"), nil, "a LUKS volume"},
		{with(4086, "SWAPSPACE2"), nil, "swap space"},
		{with(510, "\x55\xaa"), nil, "a partition table"},
	} {
		if got := Contents(x.head, x.tail); got != x.want {
			t.Errorf("got %q, want %q", got, x.want)
		}
	}
}
