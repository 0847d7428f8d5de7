package inspect

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
)

func TestMetricsWithoutADaemonAreAnError(t *testing.T) {
	client := api.NewClient(filepath.Join(t.TempDir(), "crm.sock"))
	defer client.Close()
	w := httptest.NewRecorder()
	metricsHandler(client).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "no cluster runs") {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
}
