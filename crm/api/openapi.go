package api

import (
	_ "embed" // for the description
	"net/http"
)

// openAPI describes this API. TestReferenceOfTheAPI writes it from the table of routes and the Go types.
//
//go:embed openapi.json
var openAPI []byte

func getOpenAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(openAPI) // the client may be gone
}
