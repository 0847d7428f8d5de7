package plain

import "testing"

func TestNothingSteersADisplay(t *testing.T) {
	const text = "<b>\x1b[31ma\x1b</b>\u202eb\u009b\n\u200cé"
	for _, x := range [][2]string{
		{Page(text), "<b>a </b> b \n\u200cé"},
		{Escaped(text), `<b>\u001b[31ma\u001b</b>\u202eb\u009b` + "\n\u200cé"},
		{XML(text + "\xff\ufffe"), "&lt;b&gt;\ufffd[31ma\ufffd&lt;/b&gt;&#x202E;b&#x9B;&#xA;\u200cé\ufffd\ufffd"},
	} {
		if x[0] != x[1] {
			t.Errorf("%q, not %q", x[0], x[1])
		}
	}
}
