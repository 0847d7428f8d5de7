package dashboard

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/browser"
)

var picturesOf = flag.String("pictures", "", "a crm binary: make the screenshots in docs/pictures from its lab, which testdata/scene.sh has set up")

// TestPictures is the second half of 'make screenshots'.
func TestPictures(t *testing.T) {
	if *picturesOf == "" {
		t.Skip("left out: only for 'make screenshots'")
	}
	forward := exec.CommandContext(t.Context(), *picturesOf, "lab", "forward", "10.77.0.11:7413")
	said, err := forward.StdoutPipe()
	if err != nil || forward.Start() != nil {
		t.Fatal("crm lab forward does not start: ", err)
	}
	t.Cleanup(func() { _ = forward.Wait() }) // it is killed
	line, _ := bufio.NewReader(said).ReadString('\n')
	link, err := exec.Command(*picturesOf, "lab", "exec", "n1", "--", "crm", "dashboard").Output()
	if err != nil {
		t.Fatal(err, line)
	}
	origin := "https://" + regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(line)
	tab := browser.Start(t).NewTab()
	tab.Open(origin + regexp.MustCompile(`/ui/sign-in\S+`).FindString(string(link)))
	tab.See("#verdict", "Everything is healthy")
	for _, p := range []struct{ name, address, scheme, last string }{
		{"overview", "/", "light", "#databases"},
		{"graphs", "/ui/graphs?span=10min&metric=memory", "dark", ".key"},
		{"timeline", "/ui/timeline?resource=db_ip", "light", ".failover"},
	} {
		tab.Do("Emulation.setEmulatedMedia", browser.Params{"features": []browser.Params{{"name": "prefers-color-scheme", "value": p.scheme}}})
		tab.Open(origin + p.address)
		tab.See("#source", "Live")
		tab.See(p.last)
		tab.Eval(`Object.assign(document.documentElement.style, {fontFamily: "Inter, system-ui", overflow: "hidden"}); document.querySelector(".failover details")?.setAttribute("open", "")`, nil)
		var height float64
		tab.Eval(fmt.Sprintf(`document.querySelector(%q).getBoundingClientRect().bottom`, p.last), &height)
		tab.Resize(1280, int(height)+12)
		if err := os.WriteFile("../../../../docs/pictures/"+p.name+".png", tab.Picture(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
