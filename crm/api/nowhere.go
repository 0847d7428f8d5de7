package api

import (
	"net/http"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// nowhere answers a request that no route matches. A known path with another method is no-such too, as
// it was released.
func nowhere(r *http.Request) (any, error) {
	var methods []string
	for _, route := range Routes() {
		if method, path, _ := strings.Cut(route.Pattern, " "); method != r.Method && matches(path, r.URL.Path) {
			methods = append(methods, method)
		}
	}
	if len(methods) > 0 {
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no %s %s in this API: use %s", r.Method, r.URL.Path, strings.Join(methods, " or "))
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "there is no %s %s in this API", r.Method, r.URL.Path)
}

func matches(pattern, path string) bool {
	want, got := strings.Split(pattern, "/"), strings.Split(path, "/")
	for i := range min(len(want), len(got)) {
		if want[i] != got[i] && !strings.HasPrefix(want[i], "{") {
			return false
		}
	}
	return len(want) == len(got)
}
