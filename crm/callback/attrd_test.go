package callback

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

func TestDelaysAndIncrementsReachTheDaemon(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	requests := make(chan string, 8)
	daemon := &httptest.Server{Listener: l, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if strings.Contains(string(body), `"older","value":"1","delay-ms"`) {
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, `{"kind":"bad-request","message":"the request: json: unknown field \"delay-ms\""}`)
			return
		}
		requests <- r.URL.RawQuery + string(body)
		_, _ = io.WriteString(w, `{"value":"1"}`)
	})}}
	daemon.Start()
	defer daemon.Close()
	for line, want := range map[string]string{
		"attrd_updater -U 1 -d 30":              `"value":"1","delay-ms":30000}`,
		"attrd_updater -D -d 5s":                `"value":null,"delay-ms":5000}`,
		"attrd_updater -n older -U 1 -d 5":      `"value":"1"}`,
		"attrd_updater -Q":                      "latest=yes",
		"attrd_updater -U value++":              `"value":null,"add":1}`,
		"attrd_updater -U c++":                  `"value":"c++"}`,
		"crm_attribute -l reboot -v value+=5":   `"value":null,"add":5}`,
		"crm_attribute -l forever -v value+=-2": `"value":null,"add":-2}`,
	} {
		var errs strings.Builder
		words := strings.Fields(strings.Replace(line, " ", " -N n1 -n a ", 1))
		if code := Main(t.Context(), words, socket, io.Discard, &errs); code != 0 {
			t.Errorf("%s: code %d, %s", line, code, &errs)
		} else if got := <-requests; !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
	if code, _, errs := ask(t, "attrd_updater -n a -U 1 -d soon"); code != 64 || !strings.Contains(errs, "--delay") {
		t.Errorf("code %d, %s", code, errs)
	}
}
