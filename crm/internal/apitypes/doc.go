// Package apitypes defines the request and response types of the HTTP API. Their JSON encoding must remain
// backward compatible. Package api re-exports them under their public names.
package apitypes
